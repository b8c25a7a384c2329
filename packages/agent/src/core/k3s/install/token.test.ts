import { expect, it } from 'vitest'
import { toShortToken, tokenCaHash, toSecureToken, withServerToken } from './token.ts'

const CA = 'a'.repeat(64)
const OTHER = 'b'.repeat(64)

it('adds, replaces and removes the CA hash of a token', () => {
  const secure = toSecureToken('secret\n', 'node', CA)
  expect(secure).toBe(`K10${CA}::node:secret\n`)
  expect(tokenCaHash(secure)).toBe(CA)
  expect(toSecureToken(secure, 'node', OTHER)).toBe(`K10${OTHER}::node:secret\n`)
  expect(toSecureToken(secure, 'node', null)).toBe('secret\n')
})

it.each(['secret', `K10${'a'.repeat(63)}::node:secret`, `K10${CA}::somebody:secret`, ''])(
  'the k3s token %j has no valid K10 prefix, so it has no CA hash and nothing is stripped',
  (token) => {
    expect([toShortToken(token), tokenCaHash(token)]).toEqual([token, null])
  },
)

it("replaces the server token in k3s's passwd CSV and keeps the agent token", () => {
  const list = 'a1,node,node,k3s:agent\n"o,ld",server,server,k3s:server\n'
  expect(withServerToken(list, '$&new')).toBe('a1,node,node,k3s:agent\n$&new,server,server,k3s:server\n')
  expect(withServerToken(list, 'o,ld')).toBe(list)
  expect(withServerToken('', 'new')).toBe('')
})
