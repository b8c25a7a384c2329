import { expect, it } from 'vitest'
import * as z from 'zod'
import { ApiUnavailableError } from '../kube.ts'
import { createClusterApi } from './addons/cluster-api.ts'
import { listObjects } from './kube-objects.ts'

const serverWith = (secondPage: { status: number; body: string } | null) => {
  const pages = {
    '/pods?a=b&limit=50': { status: 200, body: '{"metadata":{"continue":"x/y"},"items":[1]}' },
    '/pods?a=b&limit=50&continue=x%2Fy': secondPage,
  }
  return { kube: { get: async (_identity: unknown, path: keyof typeof pages) => pages[path] } } as never
}

it('a list has the items of all pages', async () => {
  const server = serverWith({ status: 200, body: '{"items":[2]}' })
  expect(await listObjects(server, '/pods?a=b', z.number())).toEqual([1, 2])
})

it.each([
  ['is cut off', { status: 200, body: '{"items":[2' }],
  ['is refused', { status: 400, body: '{}' }],
  ["doesn't arrive", null],
])('a list whose second page %s fails instead of looking complete', async (_, page) => {
  await expect(createClusterApi(serverWith(page)).list('/pods?a=b', z.number())).rejects.toThrow(
    ApiUnavailableError,
  )
})
