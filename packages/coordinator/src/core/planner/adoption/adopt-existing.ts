import { type Action, createMessage, type ExistingK3s, type PlannerInput, type Rule } from '@drover/protocol'
import { compareK3sSettings, type SettingsDiff } from '../../adoption/running-settings.ts'
import { makeAction } from '../actions/action.ts'
import { hostConfig } from '../desired-state/host-config.ts'
import { existingK3sOn, membersToAdopt } from '../cluster-state/adoption-state.ts'
import { apiUrl } from '../../api-url.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { waitForMatchingCa } from '../waits/wait.ts'
import { decideForEachMember, type HostDecision, ruleResult } from '../actions/rule-results.ts'
import { fileParamsOf } from '../desired-state/adopted-files.ts'
import { linkFoldersAction } from '../host-setup/link-folders.ts'

/** Compares the k3s settings running on a host with those that the spec gives it. */
export const diffK3sSettingsOnHost = (
  input: PlannerInput,
  { id, measured }: Member,
  existing: ExistingK3s,
): SettingsDiff =>
  compareK3sSettings({
    existing,
    wanted: hostConfig(input, id),
    defaultInterface: measured?.value.defaultInterface ?? null,
    serverUrls: remainingMembersOf(input, 'server').map((server) =>
      apiUrl(input.resolved.node[server.id]?.ip ?? ''),
    ),
  })

const adopt = (input: PlannerInput, member: Member, existing: ExistingK3s): Action => {
  const { incarnation, seed, etcd } = input.resolved
  const params = {
    role: member.role,
    claim: { cluster: input.spec.cluster, incarnation, seed },
    config: hostConfig(input, member.id),
    kept: diffK3sSettingsOnHost(input, member, existing).kept,
    running: existing.flags,
    version: existing.version,
    sha256: existing.sha256,
    datastore: etcd === undefined ? ('sqlite' as const) : ('etcd' as const),
    tells: member.id === seed,
    ...fileParamsOf(input, member, existing),
  }
  return makeAction(['k3s.adopt', member.id], params, createMessage('why.adopt', { host: member.name }))
}

const decideHost = (input: PlannerInput, member: Member): HostDecision => {
  const existing = existingK3sOn(member)
  // If no k3s is running, the preflight reports that and nothing is sent.
  return existing === undefined ? null : (linkFoldersAction(input, member) ?? adopt(input, member, existing))
}

/**
 * Adopts a running k3s cluster without restarting anything: first the first server, which reports the
 * cluster's tokens, then all other hosts together. Other planner rules are suspended until every host is
 * adopted, except that snapshots start once the first server is adopted.
 */
export const adoptExistingK3s: Rule = {
  independent: false,
  decide: (input) => {
    const all = membersToAdopt(input)
    const first = all.filter(({ id }) => id === input.resolved.seed)
    const caWait = first.length > 0 ? null : waitForMatchingCa(input)
    if (caWait !== null) return ruleResult([], [caWait])
    return decideForEachMember(input, first.length > 0 ? first : all, (member) => decideHost(input, member))
  },
}
