import type { FactReader } from './reader.ts'

/**
 * Tells the coordinator that this Drover agent can update Node labels. Always true, because agents that can't
 * don't send the field.
 */
export const readCanUpdateNodeLabels: FactReader<'relabels'> = async () => true
