import { call, type TestAnswer } from '@drover/test/kit/coordinator/call.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'

const world = useSite(async () => ({ hosts: [], nodes: {} }) as never)

const idOf = (token: string): string => token.split('_')[1] ?? ''
const post = (path: string, token: string, body?: object): Promise<TestAnswer> => {
  world.coordinator.clock.advance(1)
  return call(world.coordinator, `POST /api/v1/${path}`, { token, body })
}
const create = async (body: object, by = world.admin): Promise<string> =>
  String((await post('access', by, body)).json['token'])
const rotate = async (token: string): Promise<string> =>
  String((await post('access/own/rotation', token)).json['token'])
const remove = (id: string, token = world.admin): Promise<TestAnswer> =>
  call(world.coordinator, `DELETE /api/v1/tokens/${id}`, { token })
const end = (token: string): Promise<TestAnswer> =>
  call(world.coordinator, 'DELETE /api/v1/access/own', { token })
const work = (...tokens: readonly string[]): Promise<boolean[]> =>
  Promise.all(
    tokens.map(
      async (token) => (await call(world.coordinator, 'GET /api/v1/access/own', { token })).status === 200,
    ),
  )

describe('an operator', () => {
  it("can't revoke an admin token with the same owner name", async () => {
    const operator = await create({ role: 'operator' })
    expect((await remove(idOf(world.admin), operator)).json).toMatchObject({ code: 'auth.forbidden' })
    expect(await work(world.admin)).toEqual([true])
  })

  it("can revoke an operator's join token, but not an admin's", async () => {
    const [operator, other] = [
      await create({ role: 'operator' }),
      await create({ role: 'operator', name: 'bob' }),
    ]
    const joinToken = async (by: string): Promise<string> =>
      ((await post('tokens', by, {})).json['token'] as { id: string }).id
    const ofAdmin = await joinToken(world.admin)
    expect((await remove(ofAdmin, operator)).status).toBe(403)
    expect((await remove(await joinToken(operator), other)).status).toBe(200)
    expect((await remove(ofAdmin)).status).toBe(200)
  })
})

describe('revoking a token', () => {
  it('also revokes tokens rotated from it, and reports tokens created with it', async () => {
    const leaked = await create({ role: 'operator', name: 'anna' })
    const twin = await rotate(leaked)
    const [second, child] = [await rotate(twin), await create({ role: 'viewer', name: 'eve' }, leaked)]
    await create({ role: 'operator', name: 'bob' })
    expect((await remove(idOf(leaked))).json).toEqual({
      revoked: idOf(leaked),
      twins: [idOf(twin), idOf(second)],
      related: [idOf(child)],
    })
    expect(await work(leaked, twin, second, child)).toEqual([false, false, false, true])
  })

  it('revokes a token rotated from it even if it was already revoked', async () => {
    const leaked = await create({ role: 'operator', name: 'anna' })
    const twin = await rotate(leaked)
    await end(leaked)
    expect((await remove(idOf(leaked))).json).toMatchObject({ twins: [idOf(twin)] })
    expect([await work(twin), (await remove(idOf(leaked))).status]).toEqual([[false], 404])
  })

  it('reports the token that it was rotated from', async () => {
    const first = await create({ role: 'operator', name: 'anna' })
    expect((await remove(idOf(await rotate(first)))).json).toMatchObject({ related: [idOf(first)] })
  })

  it('spares the rotated token that makes the request', async () => {
    const twin = await rotate(world.admin)
    expect([(await remove(idOf(world.admin), twin)).status, await work(twin)]).toEqual([200, [true]])
  })
})

it("revoking the caller's own token also revokes all but its newest rotation", async () => {
  const leaked = await create({ role: 'operator', name: 'anna' })
  const [earlier, own] = [await rotate(leaked), await rotate(leaked)]
  const later = await rotate(earlier)
  await end(leaked)
  expect(await work(leaked, earlier, later, own)).toEqual([false, false, false, true])
})
