import type { Json } from '@drover/protocol'
import type { ManifestObject } from '@drover/protocol/inspections'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { advanceSecondsUntil, runStateOf, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { enableInspections } from '@drover/test/kit/coordinator/inspecting-host.ts'
import { connectHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { buildClaim } from '@drover/test/kit/coordinator/volume-site.ts'
import { beforeEach, expect, it } from 'vitest'

const fixture = useSite()

const objectOf = (kind: string, name: string): string =>
  JSON.stringify({ apiVersion: 'v1', kind, metadata: { name } })
const NAMESPACE = objectOf('Namespace', 'shop')
const CONFIG = objectOf('ConfigMap', 'settings')
const manifestOf = (name: string, ...objects: string[]) => ({ name, manifest: objects.join('\n---\n') })
const APPS = manifestOf('apps', NAMESPACE, CONFIG)
const DB = { name: 'db', repository: 'https://charts.example.com', chart: 'db', version: '1.0.0' }
const specWith = (...addons: object[]): string => `${SMALL_SPEC}\naddons: ${JSON.stringify(addons)}\n`

const HOLDERS: Readonly<Record<string, ManifestObject>> = {
  'shop/files': { file: 'apps', kind: 'Namespace', namespace: '', name: 'shop' },
  'db/data': { file: 'db', kind: 'HelmChart', namespace: 'kube-system', name: 'drover-db' },
}
const REPORT = { claims: Object.entries(HOLDERS).map(([claim, holder]) => ({ claim, holders: [holder] })) }

const answer = (report: Json | Error): void =>
  enableInspections(fixture.coordinator, fixture.site.hosts[0].id, (topic) =>
    topic === 'claim-holders' ? report : new Error('not simulated'),
  )

const plan = async (spec: string, discardClaims: string[] = []) => {
  const { json } = await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/forecast', {
    token: fixture.admin,
    body: { spec, discardClaims },
  })
  return json['findings'] as { level: string; said: { code: string; args: Record<string, string> } }[]
}
const refusedClaimsOf = async (spec: string, discardClaims?: string[]) =>
  (await plan(spec, discardClaims))
    .filter(({ level }) => level === 'fatal')
    .map(({ said }) => said.args['claims'])

beforeEach(async () => {
  await fixture.startRun()
  await fixture.until('done')
  await fixture.approve(await fixture.forecast(specWith(APPS, DB)))
  answer(REPORT)
})

it.each<[string, object[], string[]]>([
  ['removes a chart', [APPS], ['db/data']],
  ['replaces a chart with another', [APPS, { ...DB, chart: 'other' }], ['db/data']],
  ['removes a manifest', [DB], ['shop/files']],
  ["drops a claim's namespace from a manifest", [manifestOf('apps', CONFIG), DB], ['shop/files']],
  ['renames a manifest', [manifestOf('other', NAMESPACE, CONFIG), DB], ['shop/files']],
  ['drops another object from a manifest', [manifestOf('apps', NAMESPACE), DB], []],
  ['upgrades a chart', [APPS, { ...DB, version: '2.0.0' }], []],
  ['hands a manifest over', [{ name: 'apps', managed: false }, DB], []],
])('a plan that %s is refused for the claims that it would delete', async (_title, addons, claims) => {
  expect(await refusedClaimsOf(specWith(...addons))).toEqual(claims)
})

it('a plan may delete the claims that its request names, and says so', async () => {
  expect(await refusedClaimsOf(SMALL_SPEC, ['db/data'])).toEqual(['shop/files'])
  const findings = await plan(SMALL_SPEC, ['db/data', 'shop/files'])
  expect(findings.filter(({ level }) => level === 'fatal')).toEqual([])
  expect(findings.map(({ said }) => said)).toContainEqual({
    code: 'finding.claims-discarded',
    args: { claims: 'db/data, shop/files' },
  })
})

it("no add-on is removed while the servers can't say which claims would go with it", async () => {
  answer(new Error("the API doesn't answer"))
  const errorsOf = async (spec: string) =>
    (await plan(spec)).filter(({ level }) => level === 'fatal').map(({ said }) => said.code)
  expect(await errorsOf(specWith(APPS))).toEqual(['finding.addon-claims.unread'])
  expect(await errorsOf(specWith(APPS, DB))).toEqual([])
})

it('no add-on is removed while the connected servers take no questions', async () => {
  await connectHost(fixture.coordinator, fixture.site.hosts[0], fixture.site.nodes)
  const errors = (await plan(specWith(APPS), ['db/data'])).filter(({ level }) => level === 'fatal')
  expect(errors.map(({ said }) => said.code)).toEqual(['finding.addon-claims.unread'])
})

it("if only the claims' holders are unknown, naming every claim lets an add-on go", async () => {
  enableInspections(fixture.coordinator, fixture.site.hosts[0].id, (topic) =>
    topic === 'claims'
      ? { claims: [buildClaim('data')], hasMore: false, hasStopped: false }
      : new Error('the report is too large'),
  )
  expect(await refusedClaimsOf(specWith(APPS))).toEqual(['shop/data'])
  expect(await refusedClaimsOf(specWith(APPS), ['shop/data'])).toEqual([])
})

it("a chart's change names the claims that stay, and those that the request gives up", async () => {
  const upgraded = specWith(APPS, { ...DB, version: '2.0.0' })
  const aboutClaims = async (discardClaims: string[]) =>
    (await plan(upgraded, discardClaims)).flatMap(({ said }) => (said.args['claims'] ? [said] : []))
  expect(await aboutClaims([])).toEqual([
    { code: 'finding.addon-claims.kept', args: { name: 'db', claims: 'db/data' } },
  ])
  expect(await aboutClaims(['db/data'])).toEqual([
    { code: 'finding.claims-discarded', args: { claims: 'db/data' } },
  ])
})

it("a run makes Helm keep a chart's claims once, before it writes the changed chart", async () => {
  const [server] = fixture.site.hosts
  const isReady = (): boolean => {
    const manifests = Object.entries(server.facts.manifests).map(
      ([name, status]) => [name, { ...status, applied: true, ready: true }] as const,
    )
    server.facts = { ...server.facts, manifests: Object.fromEntries(manifests) }
    return runStateOf(fixture.coordinator) === 'done'
  }
  await advanceSecondsUntil(fixture.coordinator, fixture.site, { until: isReady })
  const before = server.ledger.length
  await fixture.approve(await fixture.forecast(specWith(APPS, { ...DB, values: { persistence: false } })))
  await advanceSecondsUntil(fixture.coordinator, fixture.site, { until: isReady })
  expect(server.ledger.slice(before).map(({ kind }) => kind)).toEqual(['volume.keep', 'manifests.set'])
})
