import { type Role, k3sUnitOf } from '@drover/protocol'
import { notVotingReason } from '../../core/k3s/etcd/not-voting-reason.ts'
import { readEtcdMemberFact } from '../../facts/readers/etcd.ts'
import type { HostReader } from '../../host/host.ts'
import { isK3sUp } from '../../host/read/is-k3s-up.ts'

/** The role to check and, for a server, its datastore. */
export type ReadinessTarget = { readonly role: Role; readonly datastore: 'sqlite' | 'etcd' }

/** Returns why k3s isn't ready, or null if it is. A server on etcd is only ready once its member is a voter. */
export const k3sNotReadyReason = async (
  host: HostReader,
  { role, datastore }: ReadinessTarget,
): Promise<string | null> => {
  const unit = await host.units.state(k3sUnitOf(role))
  if (!(await isK3sUp(host, role, unit))) return `its service is ${unit.active}`
  if (role === 'agent') return null
  const response = await host.kube.getAsAdmin('/readyz')
  if (response === null) return "/readyz isn't responding"
  if (response.status !== 200 || response.body.trim() !== 'ok') {
    const failed = response.body.match(/^\[-\].*/gm)?.join(' ') ?? response.body
    return `/readyz returns ${String(response.status)} ${failed.slice(0, 200)}`
  }
  return datastore === 'etcd' ? notVotingReason(await readEtcdMemberFact(host)) : null
}
