import { NEXT_STEPS } from '@drover/protocol'
import { findAheadHere } from '../ahead-here.ts'
import { showFinding } from '../show/wait.ts'
import type { Handlers } from './types.ts'

/**
 * Handlers for findings: upcoming problems that belong to no cluster, and the remedy for any finding code.
 */
export const findings: Handlers<'finding'> = {
  'finding.list': async (context) =>
    (await findAheadHere(context)).map((finding) => showFinding(context.world, finding)),

  'finding.remedies': async (_context, { query }) => {
    const codes = query.codes.split(',')
    return Object.fromEntries(Object.entries(NEXT_STEPS).filter(([code]) => codes.includes(code)))
  },
}
