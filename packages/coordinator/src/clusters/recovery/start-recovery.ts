import type { Plan } from '@drover/protocol'
import { type Consent, withConsent } from '../../core/volumes/claim-outcomes.ts'
import type { Context } from '../../fleet/context.ts'
import type { Changes } from '../../store/changes.ts'
import type { RunRow } from '../../store/runs.ts'
import { newRequest } from '../requests/plan-request.ts'
import { nameChangesOf } from './take-over-names.ts'

/** Returns what the approval of a recovery stores besides its run. */
export const recoveryChangesOf = async (
  context: Pick<Context, 'db' | 'state'>,
  { recovery, cluster }: Plan,
  { run, consent }: { readonly run: RunRow; readonly consent: Consent },
): Promise<Required<Pick<Changes, 'hosts' | 'settings' | 'requests'>>> => {
  if (recovery === undefined) return { hosts: [], settings: [], requests: [] }
  const params = {
    ...recovery,
    claims: recovery.claims.map((one) => withConsent(one, cluster, consent)),
    // Only an admin's approval covers the claims that the plan couldn't list.
    isListed: recovery.isListed || !consent.isAdmin,
  }
  const request = newRequest('recover', { name: cluster }, { params, by: run.approvedBy, now: run.startedAt })
  return { ...(await nameChangesOf(context, recovery.reinstalled)), requests: [request] }
}
