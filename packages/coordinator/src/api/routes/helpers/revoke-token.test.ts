import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'

const fixture = useSite(async () => ({ hosts: [], nodes: {} }) as never)

const idOf = (token: string): string => token.split('_')[1] ?? ''
const post = (path: string, token: string, body?: object): Promise<TestResponse> => {
  fixture.coordinator.clock.advance(1)
  return callApi(fixture.coordinator, `POST /api/v1/${path}`, { token, body })
}
const create = async (body: object, by = fixture.admin): Promise<string> =>
  String((await post('access', by, body)).json['token'])
const rotate = async (token: string): Promise<string> =>
  String((await post('access/own/rotation', token)).json['token'])
const remove = (id: string, token = fixture.admin): Promise<TestResponse> =>
  callApi(fixture.coordinator, `DELETE /api/v1/tokens/${id}`, { token })
const revokeOwn = (token: string): Promise<TestResponse> =>
  callApi(fixture.coordinator, 'DELETE /api/v1/access/own', { token })
const areValid = (...tokens: readonly string[]): Promise<boolean[]> =>
  Promise.all(
    tokens.map(
      async (token) =>
        (await callApi(fixture.coordinator, 'GET /api/v1/access/own', { token })).status === 200,
    ),
  )

describe('an operator', () => {
  it("an operator can't revoke an admin token with the same owner name", async () => {
    const operator = await create({ role: 'operator' })
    expect((await remove(idOf(fixture.admin), operator)).json).toMatchObject({ code: 'auth.forbidden' })
    expect(await areValid(fixture.admin)).toEqual([true])
  })

  it("an operator can revoke another operator's join token, but not an admin's", async () => {
    const operator = await create({ role: 'operator' })
    const other = await create({ role: 'operator', name: 'bob' })
    const joinToken = async (by: string): Promise<string> =>
      ((await post('tokens', by, {})).json['token'] as { id: string }).id
    const ofAdmin = await joinToken(fixture.admin)
    expect((await remove(ofAdmin, operator)).status).toBe(403)
    expect((await remove(await joinToken(operator), other)).status).toBe(200)
    expect((await remove(ofAdmin)).status).toBe(200)
  })
})

describe('revoking a token', () => {
  it('revoking a token also revokes tokens rotated from it, and lists tokens created with it', async () => {
    const leaked = await create({ role: 'operator', name: 'anna' })
    const rotated = await rotate(leaked)
    const second = await rotate(rotated)
    const child = await create({ role: 'viewer', name: 'eve' }, leaked)
    await create({ role: 'operator', name: 'bob' })
    expect((await remove(idOf(leaked))).json).toEqual({
      revoked: idOf(leaked),
      twins: [idOf(rotated), idOf(second)],
      related: [idOf(child)],
    })
    expect(await areValid(leaked, rotated, second, child)).toEqual([false, false, false, true])
  })

  it('revoking an already revoked token still revokes the tokens rotated from it', async () => {
    const leaked = await create({ role: 'operator', name: 'anna' })
    const rotated = await rotate(leaked)
    await revokeOwn(leaked)
    expect((await remove(idOf(leaked))).json).toMatchObject({ twins: [idOf(rotated)] })
    expect([await areValid(rotated), (await remove(idOf(leaked))).status]).toEqual([[false], 404])
  })

  it('revoking a token that was created by rotation lists the original token as related', async () => {
    const first = await create({ role: 'operator', name: 'anna' })
    expect((await remove(idOf(await rotate(first)))).json).toMatchObject({ related: [idOf(first)] })
  })

  it("revoking a token spares the caller's own token, even if it was rotated from that token", async () => {
    const rotated = await rotate(fixture.admin)
    expect([(await remove(idOf(fixture.admin), rotated)).status, await areValid(rotated)]).toEqual([
      200,
      [true],
    ])
  })
})

it("revoking one's own token also revokes the tokens rotated from it, except the newest", async () => {
  const leaked = await create({ role: 'operator', name: 'anna' })
  const earlier = await rotate(leaked)
  const own = await rotate(leaked)
  const later = await rotate(earlier)
  await revokeOwn(leaked)
  expect(await areValid(leaked, earlier, later, own)).toEqual([false, false, false, true])
})
