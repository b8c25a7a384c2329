import { expect, it } from 'vitest'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'

const fixture = useSite()

const get = async (url: string): Promise<unknown> => {
  const { status, json, text } = await callApi(fixture.coordinator, `GET ${url}`, { token: fixture.admin })
  return status === 200 ? (JSON.parse(text) as unknown) : `${String(status)} ${String(json['message'])}`
}

it('?limit= returns the first items of a list', async () => {
  expect(await get('/api/v1/hosts')).toHaveLength(2)
  expect(await get('/api/v1/hosts?limit=1')).toMatchObject([{ name: 'node-1' }])
  expect(await get('/api/v1/hosts?limit=5')).toHaveLength(2)
  expect(await get('/api/v1/hosts?limit=0')).toBe('400 /limit: must be a whole number from 1 to 999999')
})

it('?limit= counts only the items that the caller may see', async () => {
  await fixture.startRun()
  const token = await fixture.coordinator.token('viewer', { cluster: 'home' })
  const { text } = await callApi(fixture.coordinator, 'GET /api/v1/hosts?limit=1', { token })
  expect(JSON.parse(text)).toHaveLength(1)
})

it('the API rejects an unknown or repeated query parameter, and lists the valid ones for a typo', async () => {
  expect(await get('/api/v1/hosts?limt=1')).toBe(
    '400 there is no query parameter "limt": this route has limit, name, health, pageSize, cursor, cluster, selector',
  )
  expect(await get('/api/v1/hosts/node-1/logs?line=1')).toBe(
    '400 there is no query parameter "line": this route has unit, previous, lines',
  )
  expect(await get('/api/v1/hosts/node-1?limit=1')).toBe(
    '400 there is no query parameter "limit": this route has none',
  )
  expect(await get('/api/v1/hosts?limit=1&limit=2')).toBe(
    '400 the query parameter "limit" is given more than once',
  )
})

it('GET /runs?before=ID returns the runs that are older than that run', async () => {
  const first = await fixture.startRun()
  await fixture.until('done')
  const second = await fixture.approve(await fixture.forecast(`${SMALL_SPEC}options: { debug: true }\n`))
  const ids = async (query: string): Promise<unknown> => {
    const answer = await get(`/api/v1/runs?${query}`)
    return Array.isArray(answer) ? answer.map(({ id }: { readonly id: string }) => id) : answer
  }
  expect(await ids('limit=1')).toEqual([second.json['id']])
  expect(await ids(`limit=1&before=${String(second.json['id'])}`)).toEqual([first])
  expect(await ids(`before=${first}`)).toEqual([])
  expect(await ids('cluster=away')).toBe('404 there is no cluster called away')
  const token = await fixture.coordinator.token('viewer', { cluster: 'away' })
  const outside = await callApi(fixture.coordinator, `GET /api/v1/runs?before=${first}`, { token })
  expect(outside.status).toBe(400)
  expect(await ids('before=run-aaaaaaaaaaaaaaaa')).toBe(
    '400 there is no run run-aaaaaaaaaaaaaaaa to continue the list from',
  )
})
