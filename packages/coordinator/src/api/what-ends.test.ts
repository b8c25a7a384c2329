import { call } from '@drover/test/kit/coordinator/call.ts'
import { inventoryOf } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const DAY = 86_400_000
const site = useSite()

/** Makes the server report its certificates. The other host's Drover agent is too old to report any. */
const tellCertificates = async (end: number): Promise<void> => {
  const [host] = site.site.hosts
  const { state } = inventoryOf(host)
  if (state === undefined) throw new Error('the host has no state')
  const certificates = {
    leaves: { 'agent/client-kubelet.crt': end },
    authorities: { 'server/tls/server-ca.crt': end + 3000 * DAY },
    served: end + DAY,
  }
  await site.coordinator.handlers.inventory(
    site.coordinator.hub.connect(host.id),
    { ageMs: { state: 0 }, sections: { state: { ...state, certificates } } },
    { id: 'i', waitedMs: 0 },
  )
}

it("reports a cluster's certificate expiry dates and running versions", async () => {
  await site.begin()
  await site.until('done')
  const end = site.coordinator.context.now() + 20 * DAY
  await tellCertificates(end)
  const get = async (path: string): Promise<unknown> =>
    JSON.parse((await call(site.coordinator, `GET /api/v1/${path}`, { token: site.admin })).text)

  expect(await get('certificates')).toMatchObject([
    { host: 'node-1', use: 'k3s', endsAt: end },
    { host: 'node-1', use: 'api', endsAt: end + DAY },
    { host: null, use: 'ca', endsAt: end + 3000 * DAY },
    { cluster: null, use: 'coordinator', unknown: null },
    { host: 'node-2', use: 'k3s', endsAt: null, unknown: 'old-agent' },
  ])
  expect(await get('versions')).toMatchObject([
    { program: 'k3s', version: 'v1.36.2+k3s1', hosts: ['node-1', 'node-2'], newest: null },
    { program: 'drover-agent', hosts: ['node-1', 'node-2'] },
    { program: 'coordinator', version: '0.1.0' },
  ])
  expect(await get('clusters/home')).toMatchObject({
    findings: [{ level: 'asks', said: { code: 'finding.certificates-end' }, on: ['node-1'] }],
  })
})
