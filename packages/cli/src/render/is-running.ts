import type { RunShown } from '@drover/protocol'

/** Returns true while a run is running or waiting. */
export const isRunning = ({ state }: RunShown): boolean => state === 'running' || state === 'waiting'
