import {
  BARE_FACTS,
  type HostId,
  type HostView,
  type PlanInput,
  type Role,
  type Settled,
} from '@drover/protocol'
import { isSpared } from './volumes.ts'

const roleOf = (lost: NonNullable<Settled['lost']>, id: HostId): readonly (readonly [HostId, Role])[] => {
  const { role } = lost[id] ?? {}
  return role === undefined ? [] : [[id, role]]
}

/** Adds the lost hosts that have come back to the resolved config, as leaving members. */
const withReturned = (settled: Settled, back: readonly HostId[]): Settled => {
  const { lost = {}, leaving = [], roles } = settled
  if (back.every((id) => leaving.includes(id))) return settled
  return {
    ...settled,
    roles: { ...Object.fromEntries(back.flatMap((id) => roleOf(lost, id))), ...roles },
    leaving: [...new Set([...leaving, ...back])],
  }
}

/** Deleting a cluster also removes it from spared hosts. */
const isDeleted = ({ requests }: PlanInput): boolean =>
  requests.some(({ kind, state }) => kind === 'delete-cluster' && (state === 'open' || state === 'done'))

/**
 * Adjusts the input for permanently lost hosts. An offline one is treated as bare, so nothing waits for it,
 * and one that came back leaves like any member. A host now in another cluster is ignored, and one spared for
 * its volumes counts as offline until the cluster is deleted.
 */
export const withLostHosts = (input: PlanInput): PlanInput => {
  const { settled, view } = input
  if (settled.lost === undefined) return input
  const { cluster } = input.spec
  const ids = (Object.keys(settled.lost) as HostId[]).filter((id) => {
    const host = view.hosts[id]
    return host !== undefined && (host.cluster ?? cluster) === cluster
  })
  const isKept = (id: HostId): boolean => !isDeleted(input) && isSpared(view.hosts[id], settled.lost?.[id])
  const back = ids.filter((id) => view.hosts[id]?.online.value === true && !isKept(id))
  const away = new Set(ids.filter((id) => !back.includes(id)))
  const hosts = Object.entries(view.hosts).map(([id, host]): [string, HostView] => [
    id,
    away.has(id as HostId) ? { ...host, own: BARE_FACTS, online: { ...host.online, value: false } } : host,
  ])
  return {
    ...input,
    settled: withReturned(settled, back),
    view: { ...view, hosts: Object.fromEntries(hosts) },
    open: input.open.filter(({ host }) => !away.has(host)),
  }
}
