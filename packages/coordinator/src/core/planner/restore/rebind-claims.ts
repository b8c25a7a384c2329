import { type Action, createMessage, type Rule } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { ruleResult } from '../actions/rule-results.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { firstServerOf } from '../cluster-state/members.ts'
import { isRunningCurrentConfig } from '../desired-state/host-status.ts'
import { isSnapshotRestored, pendingBindingsOf } from '../requests.ts'
import { waitForApi } from '../waits/wait.ts'

/** Keeps an order well within the size of one message. */
const MAX_PER_STEP = 50

/**
 * Gives the claims that got a volume after the snapshot that volume again. It does so as soon as the restored
 * server runs, and the other hosts start only afterwards, so that their pods never see an older folder.
 */
export const rebindClaims: Rule = {
  independent: false,
  decide: (input) => {
    const bindings = pendingBindingsOf(input).slice(0, MAX_PER_STEP)
    const server = firstServerOf(input)
    if (bindings.length === 0 || server === undefined || !isSnapshotRestored(input)) return { kind: 'done' }
    if (!isRunningCurrentConfig(server) || !isReachable(input, server))
      return ruleResult([], [waitForApi(server)])
    const action: Action = {
      ...makeAction(['volume.rebind', server.id], { bindings }, createMessage('why.volume.rebind')),
      // The plan lacks the step if it was made while an earlier restore, which had run the step, was stopped.
      authority: { kind: 'follow-up', after: [{ kind: 'k3s.restore' }] },
    }
    return ruleResult([action], [])
  },
}
