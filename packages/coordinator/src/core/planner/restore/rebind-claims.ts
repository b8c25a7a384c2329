import { type Action, createMessage, type PlannerInput, type Rule, type StepParams } from '@drover/protocol'
import type { ClaimBinding } from '@drover/protocol/volumes'
import { approvedFoldersOf, storageFolderOf } from '../../volumes/policy.ts'
import { makeAction } from '../actions/action.ts'
import { ruleResult } from '../actions/rule-results.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { firstServerOf } from '../cluster-state/members.ts'
import { isRunningCurrentConfig } from '../desired-state/host-status.ts'
import { isSnapshotRestored, pendingBindingsOf } from '../requests.ts'
import { waitForApi } from '../waits/wait.ts'

/** These keep an order well within the size of one message. */
const MAX_PER_STEP = 50
const MAX_CHARS = 30_000

/**
 * Gives the claims that got a volume after the snapshot that volume again. It does so as soon as the restored
 * server runs, and the other hosts start only afterwards, so that their pods never see an older folder.
 */
export const rebindClaims: Rule = {
  independent: false,
  decide: (input) => {
    const pending = pendingBindingsOf(input)
    const bindings = nextBatchOf(pending)
    const server = firstServerOf(input)
    if (bindings.length === 0 || server === undefined || !isSnapshotRestored(input)) return { kind: 'done' }
    if (!isRunningCurrentConfig(server) || !isReachable(input, server))
      return ruleResult([], [waitForApi(server)])
    const params = {
      bindings,
      ...(bindings.length === pending.length && { uncovers: storageFoldersOf(input) }),
    }
    const action: Action = {
      ...makeAction(['volume.rebind', server.id], params, createMessage('why.volume.rebind')),
      // The plan lacks the step if it was made while an earlier restore, which had run the step, was stopped.
      authority: { kind: 'follow-up', after: [{ kind: 'k3s.restore' }] },
    }
    return ruleResult([action], [])
  },
}

/** CSI and NFS volumes come first, because the first binding says which Drover agent a step needs. */
const nextBatchOf = (pending: readonly ClaimBinding[]): ClaimBinding[] => {
  let chars = 0
  return pending
    .toSorted((a, b) => Number(a.source === undefined) - Number(b.source === undefined))
    .slice(0, MAX_PER_STEP)
    .filter((binding) => (chars += JSON.stringify(binding).length) <= MAX_CHARS)
}

const storageFoldersOf = ({ spec }: PlannerInput): string[] => [
  ...new Set([storageFolderOf(spec), ...approvedFoldersOf(spec)]),
]

/** Returns what the restoring server must hide, because its own kubelet starts before the claims are bound. */
export const foldersToHide = (input: PlannerInput): Pick<StepParams<'k3s.restore'>, 'hides'> => {
  let chars = 0
  const current = pendingBindingsOf(input)
    .toSorted((a, b) => Number(b.isRestored) - Number(a.isRestored))
    .flatMap(({ path }) => path?.split('/').findLast((part) => part !== '') ?? [])
    .filter((name) => name.length <= 255 && (chars += name.length) <= MAX_CHARS)
  return current.length === 0 ? {} : { hides: { storage: storageFoldersOf(input), current } }
}
