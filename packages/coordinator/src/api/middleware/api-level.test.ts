import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'

const fixture = useSite()

const listHosts = (level?: string) =>
  callApi(fixture.coordinator, 'GET /api/v1/hosts', {
    token: fixture.admin,
    headers: level === undefined ? {} : { 'drover-api-level': level },
  })

it.each([undefined, '3', '99'])('a request for API level %s is answered at level 3', async (level) => {
  const { status, headers } = await listHosts(level)
  expect([status, headers['drover-api-level']]).toEqual([200, '3'])
})

it.each(['1', '2'])('a request for API level %s is refused, with the header to send', async (level) => {
  const { status, json } = await listHosts(level)
  expect([status, json['code']]).toEqual([400, 'request.level'])
  expect(json['remedy']).toContain('Drover-Api-Level: 3')
})

it.each(['0', '', 'two', '2, 3', '-1'])('the API level %j is invalid', async (level) => {
  expect((await listHosts(level)).json['code']).toBe('request.invalid')
})

it('every message in a response includes its formatted text', async () => {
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
