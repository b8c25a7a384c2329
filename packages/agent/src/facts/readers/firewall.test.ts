import { EXAMPLE_RULESET } from '@drover/protocol'
import { afterEach, expect, test } from 'vitest'
import {
  removeFakeHostDir,
  fakeHostAt,
  createFakeHostDir,
} from '../../../../../test/contracts/step/step-case.ts'
import { withHostOverrides } from '../../../../../test/kit/fake-host/override-host.ts'
import { updateHostState } from '../../../../../test/kit/fake-host/host-state.ts'
import { nftablesBackend } from '../../host/firewall/nftables.ts'
import type { HostReader } from '../../host/host.ts'
import { createFirewallFactReader } from './firewall.ts'

const roots: string[] = []
afterEach(() => roots.splice(0).forEach(removeFakeHostDir))
const fresh = (): string => {
  const root = createFakeHostDir()
  roots.push(root)
  return root
}
const CLOSED = [{ chain: { family: 'inet', table: 'mine', name: 'in', hook: 'input', policy: 'drop' } }]

test('the firewall report has the rules on trial, the backend and how often rules were repaired', async () => {
  const root = fresh()
  const read = createFirewallFactReader({ host: fakeHostAt(root), repairs: () => 3, monotonic: () => 0 })
  await nftablesBackend.stage(fakeHostAt(root), { ruleset: EXAMPLE_RULESET, windowMs: 5_000 })
  expect(await read()).toMatchObject({
    active: null,
    staged: { rules: expect.stringMatching(/^[0-9a-f]{64}$/) as string },
    backend: 'nftables',
    inCharge: null,
    repairs: 3,
  })
})

test('checks for another firewall every five minutes, or every 15 s while one is active', async () => {
  const root = fresh()
  let now = 0
  const read = createFirewallFactReader({ host: fakeHostAt(root), repairs: () => 0, monotonic: () => now })
  expect((await read()).inCharge).toBeNull()
  updateHostState(root, (state) => void (state.foreignChains = CLOSED))
  now = 299_999
  expect((await read()).inCharge).toBeNull()
  now = 300_000
  expect((await read()).inCharge).toContain('table inet mine')
  updateHostState(root, (state) => void (state.foreignChains = []))
  now = 315_000
  expect((await read()).inCharge).toBeNull()
})

const WITHOUT_NFT = { has: async (tool: string) => tool !== 'nft' }

test('reports no firewall backend on a host without nft', async () => {
  const host = withHostOverrides(fakeHostAt(fresh()), { tools: WITHOUT_NFT })
  expect(await createFirewallFactReader({ host, repairs: () => 0, monotonic: () => 0 })()).toMatchObject({
    active: null,
    backend: null,
  })
})

const broken = (root: string): HostReader => {
  const host = fakeHostAt(root)
  const read: HostReader['tools']['read'] = async (tool, args) =>
    tool === 'nft' && args.includes('table')
      ? { code: 1, stdout: '', stderr: 'netlink: Error: cannot allocate', timedOut: false }
      : host.tools.read(tool, args)
  return withHostOverrides(host, { tools: { read } })
}

test('a firewall that nft fails to list is reported as unreadable rather than as absent', async () => {
  const root = fresh()
  const read = (host: HostReader) =>
    createFirewallFactReader({ host, repairs: () => 2, monotonic: () => 0 })()
  expect(await read(broken(root))).toMatchObject({
    active: null,
    unread: { why: expect.stringContaining('cannot allocate') as string, traces: false },
    repairs: 2,
  })
  await nftablesBackend.commit(fakeHostAt(root), EXAMPLE_RULESET)
  expect(await read(broken(root))).toMatchObject({ active: null, staged: null, unread: { traces: true } })
  expect(await read(withHostOverrides(fakeHostAt(root), { tools: WITHOUT_NFT }))).toMatchObject({
    backend: null,
    unread: { why: 'nft is no longer installed', traces: true },
  })
  expect(await read(fakeHostAt(root))).toMatchObject({
    active: { rules: expect.any(String) as string },
    unread: null,
  })
})

test('reports the active rules even when detecting other firewalls fails', async () => {
  const root = fresh()
  await nftablesBackend.commit(fakeHostAt(root), EXAMPLE_RULESET)
  const host = withHostOverrides(fakeHostAt(root), {
    units: { state: () => Promise.reject(new Error('no bus')) },
  })
  expect(await createFirewallFactReader({ host, repairs: () => 0, monotonic: () => 0 })()).toMatchObject({
    active: { rules: expect.any(String) as string },
    inCharge: null,
    unread: null,
  })
})

test("reports open SSH sessions and caches sshd's ports for five minutes", async () => {
  const root = fresh()
  let now = 0
  const ssCalls: (readonly string[])[] = []
  const host = withHostOverrides(fakeHostAt(root), {
    tools: {
      read: (tool, args) => (tool === 'ss' && ssCalls.push(args), fakeHostAt(root).tools.read(tool, args)),
    },
  })
  const read = createFirewallFactReader({ host, repairs: () => 0, monotonic: () => now })
  updateHostState(
    root,
    (state) =>
      void (state.sockets = {
        '-tlnpH': 'LISTEN 0 128 0.0.0.0:2222 0.0.0.0:* users:(("sshd",pid=7,fd=3))\n',
        '-tnH': '0 0 10.0.0.11:2222 203.0.113.9:50000\n',
      }),
  )
  expect((await read()).ssh).toEqual([{ local: '10.0.0.11', port: 2222, peer: '203.0.113.9' }])
  updateHostState(root, (state) => void (state.sockets['-tnH'] = ''))
  now = 299_999
  expect((await read()).ssh).toEqual([])
  expect(ssCalls).toEqual([
    ['-tlnpH'],
    ...Array.from({ length: 2 }, () => [
      '-tnH',
      'state',
      'established',
      '(',
      'sport',
      '=',
      ':22',
      'or',
      'sport',
      '=',
      ':2222',
      ')',
    ]),
  ])
  now = 300_000
  await read()
  expect(ssCalls.filter(([first]) => first === '-tlnpH')).toHaveLength(2)
})

test("still reports the firewall when SSH sessions can't be listed", async () => {
  const host = fakeHostAt(fresh())
  const withoutSs = withHostOverrides(host, {
    tools: {
      read: (tool, args) =>
        tool === 'ss' ? Promise.reject(new Error('no ss')) : host.tools.read(tool, args),
    },
  })
  expect(
    await createFirewallFactReader({ host: withoutSs, repairs: () => 0, monotonic: () => 0 })(),
  ).toMatchObject({
    backend: 'nftables',
    unread: null,
    ssh: [],
  })
})
