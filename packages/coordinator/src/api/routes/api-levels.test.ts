import { request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { connect } from 'node:tls'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const fixture = useSite()

const idOf = (token: string): string => token.split('_')[1] ?? ''
const put = (path: string, level: unknown, token = fixture.admin): Promise<TestResponse> =>
  callApi(fixture.coordinator, `PUT /api/v1/${path}`, { token, body: { level } })
const levelOf = async (token: string, named?: string, path = 'hosts'): Promise<unknown> => {
  const headers = named === undefined ? {} : { 'drover-api-level': named }
  const answer = await callApi(fixture.coordinator, `GET /api/v1/${path}`, { token, headers })
  return answer.status === 200 ? answer.headers['drover-api-level'] : answer.json['code']
}

it("a response uses the requested API level, else the token's default, else the coordinator's default", async () => {
  const admin = fixture.admin
  const other = await fixture.coordinator.token('viewer')
  expect(await levelOf(other)).toBe('3')
  await put('api-level', 2)
  await put(`access/${idOf(other)}/api-level`, 1)
  expect([await levelOf(admin), await levelOf(other), await levelOf(other, '3')]).toEqual(['2', '1', '3'])
  expect(await levelOf(other, undefined, 'health')).toBe('1')
  expect((await callApi(fixture.coordinator, 'GET /api/v1/api-level', { token: other })).json).toEqual({
    newest: 3,
    default: 2,
    tokens: [{ id: idOf(other), name: 'viewer-person', level: 1 }],
  })
  const { json } = await callApi(fixture.coordinator, 'POST /api/v1/access/own/rotation', { token: other })
  expect(await levelOf(String(json['token']))).toBe('1')
  await put(`access/${idOf(other)}/api-level`, null)
  expect(await levelOf(other)).toBe('2')
})

it('a request for an API level above the newest gets the newest, and an invalid level is rejected', async () => {
  expect(await levelOf(fixture.admin, '99')).toBe('3')
  for (const named of ['0', '', 'two', '2, 3', '-1'])
    expect(await levelOf(fixture.admin, named)).toBe('request.invalid')
})

it('only an admin can set a default API level, and only for a known level and token', async () => {
  const operator = await fixture.coordinator.token('operator')
  const refused = [
    await put('api-level', 1, operator),
    await put(`access/${idOf(operator)}/api-level`, 1, operator),
    await put('api-level', 4),
    await put('api-level', null),
    await put('access/aaaaaaaaaa/api-level', 1),
  ]
  expect(refused.map(({ status }) => status)).toEqual([403, 403, 400, 400, 404])
})

it('at API level 3, every message in a response includes its formatted text', async () => {
  const run = await fixture.startRun()
  await fixture.coordinator.plan()
  for (const path of [`runs/${run}`, 'runs', 'clusters', 'live']) {
    const answer = await callApi(fixture.coordinator, `GET /api/v1/${path}`, { token: fixture.admin })
    const messages = answer.text.match(/"args":\{[^}]*\}(?:,"text":)?/g) ?? []
    expect([path, messages.length > 0, messages.filter((one) => !one.endsWith('"text":'))]).toEqual([
      path,
      true,
      [],
    ])
  }
})

it('a CLI too old for the default API level gets an error that says how to lower the level', async () => {
  await fixture.coordinator.app.listen({ host: '127.0.0.1', port: 0 })
  const { port } = fixture.coordinator.app.server.address() as AddressInfo
  const ask = (more: object = {}): Promise<string> =>
    new Promise((resolve, reject) => {
      const headers = {
        host: '10.0.0.1:8443',
        authorization: `Bearer ${fixture.admin}`,
        connection: 'close',
        ...more,
      }
      const createConnection = () => connect({ host: '127.0.0.1', port, rejectUnauthorized: false })
      request({ path: '/api/v1/clusters', headers, createConnection }, (answer) => resolve(text(answer)))
        .on('error', reject)
        .end()
    })
  expect(JSON.parse(await ask())).toMatchObject({
    code: 'request.invalid',
    message: expect.stringContaining(`drover api-level 2 --for-token ${idOf(fixture.admin)}`) as string,
  })
  expect([await ask({ 'drover-api-level': '3' }), await ask({ 'user-agent': 'curl' })]).toEqual(['[]', '[]'])
  await put(`access/${idOf(fixture.admin)}/api-level`, 2)
  expect(await ask()).toBe('[]')
})

it('openapi.json describes responses as extensible and requests as strict', async () => {
  const { json } = await callApi(fixture.coordinator, 'GET /openapi.json')
  const { schemas } = json['components'] as { schemas: Record<string, unknown> }
  const closed = Object.keys(schemas).filter((name) =>
    /"enum"|"additionalProperties":false/.test(JSON.stringify(schemas[name])),
  )
  expect(closed).toContain('AccessBody')
  expect(closed.filter((name) => !/Body(?:Input)?$/.test(name))).toEqual([])
  expect(schemas['Run']).toMatchObject({
    properties: {
      state: { type: 'string', 'x-extensible-enum': expect.arrayContaining(['paused']) as unknown },
    },
  })
})
