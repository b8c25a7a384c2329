import { expect, it } from 'vitest'
import type { LinkState } from '../../link/index.ts'
import { toAgentStatus } from './status-file.ts'

const open = { kind: 'open', url: 'https://c', nodeId: 'h-a', epoch: 1 } as const
const none = () => ({ http: '', https: '', except: '' })
const waiting = (cause: Extract<LinkState, { kind: 'waiting' }>['cause']): LinkState => ({
  kind: 'waiting',
  cause,
  retryInMs: 1,
})

it('uses the host id, not its name, in the approval command', () => {
  expect(toAgentStatus({ ...open, state: 'pending' }, none)).toMatchObject({
    id: 'h-a',
    message: expect.stringMatching(/drover approve host h-a$/) as string,
  })
})

it.each<[LinkState, string | undefined]>([
  [{ kind: 'connecting', url: 'https://c' }, 'connecting'],
  [{ ...open, state: 'active' }, 'enrolled'],
  [{ ...open, state: 'suspended' }, 'enrolled'],
  [{ ...open, state: 'pending' }, 'pending'],
  [waiting({ code: 'not-enrolled' }), 'refused'],
  [waiting({ code: 'refused', refuse: 'token-refused' }), 'refused'],
  [waiting({ code: 'refused', refuse: 'revoked' }), 'refused'],
  [waiting({ code: 'refused', refuse: 'busy' }), 'connecting'],
  [waiting({ code: 'unreachable', detail: 'ECONNREFUSED' }), 'connecting'],
  [waiting({ code: 'pin-mismatch', detail: 'saw x' }), 'connecting'],
  [waiting({ code: 'ended', close: 1006, detail: 'x' }), 'connecting'],
  [{ kind: 'closed' }, undefined],
])('maps link state %j to status %s', (link, state) => {
  expect(toAgentStatus(link, none)?.state).toBe(state)
})

it('names the proxy in use without its credentials', () => {
  const proxies = () => ({ ...none(), https: 'http://anna:secret@proxy.example:3128' })
  expect(toAgentStatus({ ...open, state: 'active' }, proxies)?.message).toBe(
    'h-a is connected to https://c through the proxy http://proxy.example:3128',
  )
})
