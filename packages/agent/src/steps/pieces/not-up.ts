import { type Role, unitOf } from '@drover/protocol'
import { notVoting } from '../../core/k3s/not-voting.ts'
import { readEtcd } from '../../facts/readers/etcd.ts'
import type { HostReader } from '../../host/host.ts'
import { unitIsUp } from '../../host/read/unit-is-up.ts'

/** The role to check and, for a server, its datastore. */
export type Wanted = { readonly role: Role; readonly datastore: 'sqlite' | 'etcd' }

/**
 * Returns why k3s isn't ready, or null if it is. A server on etcd is only ready once its member is a voter.
 */
export const notUp = async (host: HostReader, { role, datastore }: Wanted): Promise<string | null> => {
  const unit = await host.units.state(unitOf(role))
  if (!(await unitIsUp(host, role, unit))) return `its service is ${unit.active}`
  if (role === 'agent') return null
  const answer = await host.kube.ask('/readyz')
  if (answer === null) return "/readyz isn't responding"
  if (answer.status !== 200 || answer.body.trim() !== 'ok')
    return `/readyz returns ${String(answer.status)} ${answer.body.slice(0, 200)}`
  return datastore === 'etcd' ? notVoting(await readEtcd(host)) : null
}
