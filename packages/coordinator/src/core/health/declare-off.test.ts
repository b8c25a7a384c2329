import { expect, it } from 'vitest'
import { assertSilent, type HostProbe, requireDeclaringServers } from './declare-off.ts'

const SILENT = { isConnected: false, isEtcdMemberActive: false, isNodeReady: false }

const check = (outcome: HostProbe['outcome'], isOwnAddress: boolean) => () =>
  assertSilent('three', {
    ...SILENT,
    probes: [{ from: 'one', ip: '203.0.113.7', port: 22, outcome, isOwnAddress }],
  })

it("a refused connection is an answer only at the host's own address, because a NAT may refuse too", () => {
  expect(check('refused', true)).toThrow('203.0.113.7 refused a connection from one to port 22')
  expect(check('open', false)).toThrow('203.0.113.7 accepted a connection from one to port 22')
  expect(check('refused', false)).not.toThrow()
  expect(check('unreachable', true)).not.toThrow()
})

it('only servers with a working API change the taint', () => {
  const servers = [
    { name: 'two', isApiUp: false },
    { name: 'four', isApiUp: true },
  ]
  expect(requireDeclaringServers('home', servers)).toEqual([servers[1]])
})
