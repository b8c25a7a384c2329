import type { FactReader } from './reader.ts'

/** Always true: any agent that reports this fact can update Node labels. */
export const readRelabels: FactReader<'relabels'> = async () => true
