import { type Plan, textDigest } from '@drover/protocol'
import { SECRET_OPTIONS_PATH } from '@drover/protocol/files'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const fixture = useSite()
const AUDIT = '/etc/rancher/k3s/audit.yaml'
const withPolicy = (level: string): string =>
  `${SMALL_SPEC}files: [{ path: ${AUDIT}, hosts: servers, content: "level: ${level}" }]\n`

const apply = async (spec: string): Promise<readonly string[]> => {
  const counts = fixture.site.hosts.map(({ ledger }) => ledger.length)
  const plan = await fixture.forecast(spec)
  expect(await fixture.approve(plan)).toMatchObject({ status: 201 })
  await fixture.until('done')
  return fixture.site.hosts.flatMap(({ name, ledger }, at) =>
    ledger.slice(counts[at]).map(({ kind }) => `${name} ${kind}`),
  )
}

const setSecret = (value: string) =>
  callApi(fixture.coordinator, 'PUT /api/v1/clusters/home/secrets/login', {
    token: fixture.admin,
    body: { value },
  })

it('a plan shows a changed file as a diff and names a removed one, and hosts can fetch the approved content', async () => {
  await apply(withPolicy('None'))
  const fetched = await callApi(fixture.coordinator, `GET /artifacts/sha256/${textDigest('level: None')}`)
  expect(fetched).toMatchObject({ status: 200, text: 'level: None' })
  const { diffs } = (await fixture.forecast(withPolicy('Metadata'))).json as Plan
  const lines = ['-level: None', '+level: Metadata']
  expect(diffs).toMatchObject({ spec: [{ name: `file ${AUDIT}`, lines }], files: [{ name: AUDIT, lines }] })
  expect(JSON.stringify((await fixture.forecast()).json)).toContain(`"name":"${AUDIT}","how":"removed"`)
})

it.each([
  [
    'registries: { configs: { a.lan: { auth: { username: me, password: "${secret:login}" } } } }',
    '/registries.yaml',
  ],
  ['options: { kubelet-arg: ["provider-id=${secret:login}"] }', SECRET_OPTIONS_PATH],
])('a new value of the secret in %s is a planned restart', async (text, path) => {
  const spec = `${SMALL_SPEC}${text}\n`
  await setSecret('first-value')
  await apply(spec)
  await setSecret('second-value')
  expect(await apply(spec)).toEqual([
    'node-1 k3s.config',
    'node-1 k3s.start',
    'node-2 k3s.config',
    'node-2 k3s.start',
  ])
  const reported = JSON.stringify(fixture.site.hosts[0].facts.config)
  expect(reported).toContain(path)
  expect(reported).not.toContain('-value')
})
