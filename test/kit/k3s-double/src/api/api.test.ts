import { describe, expect, it } from 'vitest'
import type { Datastore, DatastoreEntry } from '../datastore/datastore.ts'
import { mergePatch } from './kube-object.ts'
import { handleObjectRequest, createObjectStore } from './objects.ts'
import type { RouteRequest, RouteResponse } from './reply.ts'
import { parseApiTarget, datastoreKeyOf } from './resources.ts'

it.each([
  ['/api/v1/nodes', '/registry/minions/'],
  ['/api/v1/nodes/p1/status', '/registry/minions/p1'],
  ['/api/v1/namespaces/kube-system', '/registry/namespaces/kube-system'],
  ['/api/v1/namespaces/kube-system/secrets/x', '/registry/secrets/kube-system/x'],
  ['/apis/coordination.k8s.io/v1/namespaces/a/leases', '/registry/leases/a/'],
])('the fake API server stores the object at %s under the datastore key %s', (path, key) => {
  const target = parseApiTarget(path)
  expect(target === undefined ? undefined : datastoreKeyOf(target)).toBe(key)
})

it.each(['/api/v1/nosuch', '/api/v1/namespaces/a/nodes', '/apis/made/up'])(
  'parseApiTarget returns undefined for the unknown resource path %s',
  (path) => {
    expect(parseApiTarget(path)).toBeUndefined()
  },
)

it('mergePatch follows RFC 7386', () => {
  expect(mergePatch({ a: { b: 1, c: 2 }, d: [1] }, { a: { b: null, e: 3 }, d: [2] })).toEqual({
    a: { c: 2, e: 3 },
    d: [2],
  })
  expect(mergePatch(1, { a: 1 })).toEqual({ a: 1 })
})

function memory(): Datastore {
  const entries = new Map<string, DatastoreEntry>()
  let revision = 0
  const put = async (
    key: string,
    value: string,
    over = entries.get(key)?.revision ?? 0,
  ): Promise<number | undefined> => {
    if (over !== (entries.get(key)?.revision ?? 0)) return undefined
    revision += 1
    entries.set(key, { key, value, revision })
    return revision
  }
  return {
    kind: 'sqlite',
    get: async (key) => entries.get(key),
    list: async (prefix) => [...entries.values()].filter((entry) => entry.key.startsWith(prefix)),
    put,
    remove: async (key) => entries.delete(key),
    close: () => undefined,
  }
}

describe('object API', () => {
  const objects = createObjectStore(memory())
  const request = (method: string, path: string, body: unknown = null): Promise<RouteResponse> => {
    const url = new URL(path, 'https://k3s')
    const call: RouteRequest = {
      method,
      path: url.pathname,
      query: url.searchParams,
      headers: {},
      body: JSON.stringify(body),
      remote: '',
    }
    const target = parseApiTarget(url.pathname)
    if (target === undefined) throw new Error(path)
    return handleObjectRequest(objects, target, call)
  }

  it('the fake API server creates an object once, then reads, lists by label, patches and deletes it', async () => {
    const made = await request('POST', '/api/v1/nodes', { metadata: { name: 'p1', labels: { a: '1' } } })
    expect([
      made.status,
      (await request('POST', '/api/v1/nodes', { metadata: { name: 'p1' } })).status,
    ]).toEqual([201, 409])
    expect(JSON.parse((await request('GET', '/api/v1/nodes/p1')).body)).toEqual(JSON.parse(made.body))
    expect((await request('GET', '/api/v1/nodes?labelSelector=a%3D1')).body).toContain('"p1"')
    expect((await request('GET', '/api/v1/nodes?labelSelector=a%3D2')).body).not.toContain('"p1"')
    expect(
      (
        await request('PATCH', '/api/v1/nodes/p1', {
          metadata: { name: 'other', labels: { a: null, b: '2' } },
        })
      ).body,
    ).toMatch(/"name":"p1".*"labels":\{"b":"2"\}/)
    expect((await request('DELETE', '/api/v1/nodes/p1')).status).toBe(200)
    expect((await request('DELETE', '/api/v1/nodes/p1')).status).toBe(404)
  })

  it("the fake API server preserves an object's UID when the object is replaced", async () => {
    const uid = (reply: RouteResponse): string => /"uid":"([^"]+)"/.exec(reply.body)?.[1] ?? ''
    const made = await request('POST', '/api/v1/nodes', { metadata: { name: 'p2' } })
    expect(uid(await request('PUT', '/api/v1/nodes/p2', { metadata: { name: 'p2', uid: 'forged' } }))).toBe(
      uid(made),
    )
  })
})
