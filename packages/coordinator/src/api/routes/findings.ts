import { FINDINGS } from '@drover/protocol'
import { findCoordinatorFindings, findStoppedRollouts } from '../../health/findings/coordinator-findings.ts'
import { findingView } from '../../clusters/plans/plan-view.ts'
import type { Handlers } from '../types.ts'
import { evaluateTemplates } from '../../automation/templates/evaluate-templates.ts'
import { findTemplateProblems } from '../../health/findings/templates.ts'

/**
 * Handlers for errors and warnings (findings): list those about the coordinator itself, and look up the
 * suggested fix for any finding code.
 */
export const findingHandlers: Handlers<'finding'> = {
  'finding.list': async (context) => {
    const { state } = context
    await evaluateTemplates(context)
    const own = await findCoordinatorFindings(context)
    return [...own, ...findStoppedRollouts(state), ...findTemplateProblems(state)].map(
      ({ level, said, on }) => findingView(state, { level, said, on }),
    )
  },

  'finding.remedies': async (_context, { query }) => {
    const codes = query.codes.split(',')
    return Object.fromEntries(
      [...FINDINGS].filter(([code]) => codes.includes(code)).map(([code, { fix }]) => [code, fix]),
    )
  },
}
