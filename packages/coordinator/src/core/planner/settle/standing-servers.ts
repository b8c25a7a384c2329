import type { HostId, Settled } from '@drover/protocol'
import { membershipOf } from '../servers/membership.ts'
import type { SettleInput } from './settle-input.ts'

/** The existing servers that stay, and those of them that vote now. */
export type Standing = { readonly stay: readonly HostId[]; readonly voting: readonly HostId[] }

/** Returns the existing servers that remain once the leaving ones are gone. */
export const standingServers = (
  input: SettleInput,
  { roles, leaving = [] }: Pick<Settled, 'roles' | 'leaving'>,
): Standing => {
  const { view, previous } = input
  const stay = (Object.keys(roles) as HostId[]).filter(
    (id) =>
      roles[id] === 'server' &&
      !leaving.includes(id) &&
      previous?.roles[id] === 'server' &&
      view.hosts[id]?.own.k3s?.wasActive !== false,
  )
  const sight = previous === null ? null : { ...input, settled: previous }
  return { stay, voting: stay.filter((id) => sight !== null && membershipOf(sight, id) === 'voter') }
}
