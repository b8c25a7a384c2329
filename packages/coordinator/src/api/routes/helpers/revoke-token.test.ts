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
const joinToken = async (by: string): Promise<string> =>
  ((await post('tokens', by, {})).json['token'] as { id: string }).id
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
    const ofAdmin = await joinToken(fixture.admin)
    expect((await remove(ofAdmin, operator)).status).toBe(403)
    expect((await remove(await joinToken(operator), other)).status).toBe(200)
    expect((await remove(ofAdmin)).status).toBe(200)
  })
})

describe('the preview of a revocation', () => {
  const preview = (id: string, token = fixture.admin): Promise<TestResponse> =>
    callApi(fixture.coordinator, `GET /api/v1/tokens/${id}/revocation`, { token })

  it('names the tokens that would end too, and revokes none', async () => {
    const deputy = await create({ role: 'operator', name: 'deputy' })
    const wall = await create({ role: 'viewer', name: 'wall' }, deputy)
    const join = await joinToken(deputy)
    expect((await preview(idOf(deputy))).json['others']).toEqual([
      { id: idOf(wall), kind: 'api', name: 'wall', role: 'viewer' },
      { id: join, kind: 'join', name: 'deputy', role: 'any' },
    ])
    expect((await preview(join)).json['others']).toEqual([])
    expect(await areValid(deputy, wall)).toEqual([true, true])
  })

  it('is refused to whoever may not revoke the token', async () => {
    const operator = await create({ role: 'operator', name: 'bob' })
    expect((await preview(idOf(fixture.admin), operator)).status).toBe(404)
    expect((await preview(await joinToken(fixture.admin), operator)).status).toBe(403)
  })

  it('binds the revocation, which is refused once it would end a token that was not named', async () => {
    const deputy = await create({ role: 'operator', name: 'deputy' })
    const asShown = async () =>
      `${idOf(deputy)}?digest=${String((await preview(idOf(deputy))).json['digest'])}`
    const earlier = await asShown()
    const wall = await create({ role: 'viewer', name: 'wall' }, deputy)
    expect((await remove(earlier)).json).toMatchObject({ code: 'resource.conflict' })
    expect(await areValid(deputy, wall)).toEqual([true, true])
    expect((await remove(await asShown())).status).toBe(200)
    expect(await areValid(deputy, wall)).toEqual([false, false])
  })
})

describe('revoking a token', () => {
  it('revoking a token also revokes the tokens rotated from it and created with it', async () => {
    const leaked = await create({ role: 'operator', name: 'anna' })
    const rotated = await rotate(leaked)
    const second = await rotate(rotated)
    const child = await create({ role: 'viewer', name: 'eve' }, leaked)
    await create({ role: 'operator', name: 'bob' })
    expect((await remove(idOf(leaked))).json).toEqual({
      revoked: idOf(leaked),
      twins: [idOf(rotated), idOf(second)],
      created: [idOf(child)],
    })
    expect(await areValid(leaked, rotated, second, child)).toEqual([false, false, false, false])
  })

  it('revoking a token ends API and join tokens at any depth, but not those of a namesake', async () => {
    const leaked = await create({ role: 'operator', name: 'anna' })
    const namesake = await create({ role: 'operator', name: 'anna', forMinutes: 600 })
    const child = await create({ role: 'operator', name: 'eve' }, leaked)
    const grandchild = await rotate(await create({ role: 'operator' }, child))
    const join = await joinToken(grandchild)
    const spared = await create({ role: 'viewer', name: 'ben' }, namesake)
    const sparedJoin = await joinToken(namesake)
    const { created } = (await remove(idOf(leaked))).json
    expect(created).toEqual(expect.arrayContaining([idOf(child), idOf(grandchild), join]))
    expect(await areValid(child, grandchild, namesake, spared)).toEqual([false, false, true, true])
    expect([(await remove(join)).status, (await remove(sparedJoin)).status]).toEqual([404, 200])
  })

  it('rotating a token keeps what it created, which then ends with its replacement', async () => {
    const first = await create({ role: 'operator', name: 'anna' })
    const child = await create({ role: 'viewer', name: 'ben' }, first)
    const join = await joinToken(first)
    const second = await rotate(first)
    await revokeOwn(first)
    expect(await areValid(first, second, child)).toEqual([false, true, true])
    expect((await remove(idOf(second))).json).toEqual({ revoked: idOf(second), created: [idOf(child), join] })
  })

  it("a rotation ends what a thief's earlier replacement created, and nothing of the owner's", async () => {
    const leaked = await create({ role: 'operator', name: 'anna' })
    const own = await create({ role: 'viewer', name: 'ben' }, leaked)
    const stolen = await create({ role: 'viewer', name: 'eve' }, await rotate(leaked))
    await rotate(leaked)
    await revokeOwn(leaked)
    expect(await areValid(own, stolen)).toEqual([true, false])
  })

  it("revoking one's own token without a replacement ends what it created", async () => {
    const own = await create({ role: 'operator', name: 'anna' })
    const child = await create({ role: 'viewer', name: 'ben' }, own)
    await revokeOwn(own)
    expect(await areValid(child)).toEqual([false])
  })

  it("revoking the token that created the caller's spares the caller, and what it created", async () => {
    const first = await create({ role: 'admin' })
    const child = await create({ role: 'viewer', name: 'ben' }, first)
    const caller = await rotate(first)
    await revokeOwn(first)
    await remove(idOf(fixture.admin), caller)
    expect(await areValid(fixture.admin, caller, child)).toEqual([false, true, true])
  })

  it("a token whose creator wasn't recorded ends only if no other token can have created it", async () => {
    const leaked = await create({ role: 'operator', name: 'anna' })
    const certain = await create({ role: 'viewer', name: 'ben' }, leaked)
    const namesake = await create({ role: 'operator', name: 'anna', forMinutes: 600 })
    const doubtful = await create({ role: 'viewer', name: 'cleo' }, namesake)
    await fixture.coordinator.context.db.updateTable('api_token').set({ created_with: null }).execute()
    expect((await remove(idOf(leaked))).json).toMatchObject({
      created: [idOf(certain)],
      related: expect.arrayContaining([idOf(doubtful)]) as unknown,
    })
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
