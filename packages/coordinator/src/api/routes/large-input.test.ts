import { MAX_MANIFEST_CHARS } from '@drover/protocol'
import { LARGE_MANIFESTS } from '@drover/test/kit/builders/large-manifests.ts'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const fixture = useSite()
const APPS = 'addons:\n  - { name: apps, manifest: a.yaml }\n'
const plan = (more: string, files: object): Promise<TestResponse> =>
  callApi(fixture.coordinator, 'POST /api/v1/clusters/home/forecast', {
    token: fixture.admin,
    body: { spec: SMALL_SPEC + more, files },
  })

it(
  'a spec with a maximum-size manifest and 300 chart values can be planned and approved',
  { timeout: 60_000 },
  async () => {
    const manifest = LARGE_MANIFESTS['a large CRD']?.(MAX_MANIFEST_CHARS) ?? ''
    const values = Array.from({ length: 300 }, (_, n) => `key${String(n)}: 1`).join(', ')
    const [good, bad] = await Promise.all([
      plan(`${APPS}  - { name: traefik, values: { ${values} } }\n`, { 'a.yaml': manifest }),
      plan(APPS, { 'a.yaml': `${manifest.slice(0, manifest.indexOf('\n', 20_000))}\nkind: Pod\n` }),
    ])
    expect([bad.status, bad.text]).toEqual([422, expect.stringContaining('this key is used twice')])
    expect(good.text).toContain('apps-crds')
    expect(await fixture.approve(good)).toMatchObject({ status: 201 })
  },
)

it("a plan can be approved when its spec's values, labels and options aren't in alphabetical order", async () => {
  const spec = SMALL_SPEC.replace('role: worker } }', 'role: worker }, labels: { b: "1", a: "2" } }')
  const more = 'options: { kubelet-arg: [max-pods=90], debug: true }\n'
  const planned = await fixture.forecast(
    `${spec}${more}addons: [{ name: traefik, values: { b: 1, a: [{ d: 1, c: 2 }] } }]\n`,
  )
  expect(await fixture.approve(planned)).toMatchObject({ status: 201 })
})

it('the error for a manifest that is too large names the file and the limit', async () => {
  const { json } = await plan(APPS, { 'a.yaml': '#'.repeat(MAX_MANIFEST_CHARS + 1) })
  expect(json['message']).toMatch(/a\.yaml: is larger than 512 KiB, the limit for a manifest: split it/)
  const both = await plan(APPS, {
    'a.yaml': '#'.repeat(MAX_MANIFEST_CHARS),
    'b.yaml': '#'.repeat(MAX_MANIFEST_CHARS),
  })
  expect([both.status, both.json['message']]).toEqual([413, expect.stringMatching('larger than 1 MiB')])
})
