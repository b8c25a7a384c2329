import type { RunResponse } from '@drover/protocol'

/** Returns true while a run is running or waiting. */
export const isRunActive = ({ state }: RunResponse): boolean => state === 'running' || state === 'waiting'
