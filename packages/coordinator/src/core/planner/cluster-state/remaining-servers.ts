import type { HostId, ResolvedConfig } from '@drover/protocol'
import { membershipOf } from './membership.ts'
import type { ResolveInput } from './resolve-input.ts'
import { serverIdsOf } from './members.ts'

/** The existing servers that stay, and those of them that vote now. */
export type RemainingServers = { readonly stay: readonly HostId[]; readonly voting: readonly HostId[] }

/** Returns the existing servers that remain once the leaving ones are gone. */
export const remainingServersOf = (
  input: ResolveInput,
  { roles, leaving = [] }: Pick<ResolvedConfig, 'roles' | 'leaving'>,
): RemainingServers => {
  const { view, previous } = input
  const stay = serverIdsOf(roles).filter(
    (id) =>
      !leaving.includes(id) &&
      previous?.roles[id] === 'server' &&
      view.hosts[id]?.own.k3s?.wasActive !== false,
  )
  const observation = previous === null ? null : { ...input, resolved: previous }
  return {
    stay,
    voting: stay.filter((id) => observation !== null && membershipOf(observation, id) === 'voter'),
  }
}
