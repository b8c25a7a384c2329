import type { HostCertificates, HostId, ResolvedConfig } from '@drover/protocol'
import { expect, it } from 'vitest'
import { makeCertificate } from '../../system/tls-certificate.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { emptyFleetState, type FleetState } from '../../fleet/state/fleet-state.ts'
import { certificatesView } from './certificates.ts'

const DAY = 86_400_000
const NOW = Date.parse('2026-11-21T12:00:00Z')
const ONE = 'h-aaaaaaaaaaaaaaaa' as HostId
const TWO = 'h-bbbbbbbbbbbbbbbb' as HostId
const own = async (): Promise<string> =>
  (await makeCertificate({ names: ['10.0.0.1'], now: NOW })).certificatePem

const SERVER: HostCertificates = {
  leaves: { 'server/tls/client-admin.crt': NOW + 300 * DAY, 'agent/client-kubelet.crt': NOW + 200 * DAY },
  authorities: { 'server/tls/server-ca.crt': NOW + 3600 * DAY },
  served: NOW + 100 * DAY,
}
/**
 * Builds a state with a server and an agent. `null` means that the host hasn't reported yet, and `undefined`
 * that it can't.
 */
const stateWith = (server: HostCertificates | null | undefined, agent: typeof server): FleetState => {
  const state = emptyFleetState()
  const resolved = { roles: { [ONE]: 'server', [TWO]: 'agent' } } as Partial<ResolvedConfig>
  state.clusters.set('home', { name: 'home', resolved } as ClusterRow)
  for (const [id, name, certificates] of [
    [ONE, 'one', server],
    [TWO, 'two', agent],
  ] as const) {
    const sections = certificates === null ? {} : { state: { certificates } }
    state.hosts.set(id, { id, name, inventory: { sections } } as unknown as HostRow)
  }
  return state
}

it("certificatesView sorts certificates by earliest expiry and lists each host's files", async () => {
  const agent = { leaves: { 'agent/client-kubelet.crt': NOW + DAY }, authorities: {}, served: null }
  const view = certificatesView(stateWith(SERVER, agent), await own())
  expect(view.map(({ cluster, host, use }) => [cluster, host, use])).toEqual([
    ['home', 'two', 'k3s'],
    ['home', 'one', 'api'],
    ['home', 'one', 'k3s'],
    ['home', null, 'ca'],
    [null, null, 'coordinator'],
  ])
  expect(view[2]).toMatchObject({
    endsAt: NOW + 200 * DAY,
    certificates: [{ file: 'agent/client-kubelet.crt' }, { file: 'server/tls/client-admin.crt' }],
  })
})

it('certificatesView gives the reason when an expiry date is unknown', async () => {
  const view = certificatesView(stateWith(undefined, null), await own())
  expect(view.slice(1).map(({ host, use, endsAt, unknown }) => [host, use, endsAt, unknown])).toEqual([
    [null, 'ca', null, 'old-agent'],
    ['one', 'k3s', null, 'old-agent'],
    ['two', 'k3s', null, 'not-told'],
  ])
})
