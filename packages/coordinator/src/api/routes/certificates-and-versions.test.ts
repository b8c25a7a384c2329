import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { scriptedInventoryOf } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const DAY = 86_400_000
const site = useSite()

/** Makes the server report its certificates. The other host's Drover agent is too old to report any. */
const reportCertificates = async (expiresAt: number): Promise<void> => {
  const certificates = {
    leaves: { 'agent/client-kubelet.crt': expiresAt },
    authorities: { 'server/tls/server-ca.crt': expiresAt + 3000 * DAY },
    served: expiresAt + DAY,
  }
  for (const [index, host] of site.site.hosts.entries()) {
    const { state } = scriptedInventoryOf(host)
    if (state === undefined) throw new Error('the host has no state')
    const { certificates: _default, ...old } = state
    await site.coordinator.handlers.inventory(
      site.coordinator.hub.connect(host.id),
      { ageMs: { state: 0 }, sections: { state: index === 0 ? { ...old, certificates } : old } },
      { id: 'i', waitedMs: 0 },
    )
  }
}

it("the API reports a cluster's certificate expiry dates and running versions", async () => {
  await site.startRun()
  await site.until('done')
  const expiresAt = site.coordinator.context.now() + 20 * DAY
  await reportCertificates(expiresAt)
  const get = async (path: string): Promise<unknown> =>
    JSON.parse((await callApi(site.coordinator, `GET /api/v1/${path}`, { token: site.admin })).text)

  expect(await get('certificates')).toMatchObject([
    { host: 'node-1', use: 'k3s', endsAt: expiresAt },
    { host: 'node-1', use: 'api', endsAt: expiresAt + DAY },
    { host: null, use: 'ca', endsAt: expiresAt + 3000 * DAY },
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
