import { type NetworkCheck, type NetworkPath, createMessage } from '@drover/protocol'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { SAMPLE_CLUSTER } from '@drover/test/kit/cli/fixtures.ts'
import { expect, it } from 'vitest'
import { runCli } from '../../program.ts'

const FLOW = { sent: 20, lost: 0, mtu: 1450, pathMtu: 1450 }
const KUBELET = { proto: 'tcp', port: 10_250, for: 'kubelet', state: 'open' } as const
const path = (from: string, to: string, change: Partial<NetworkPath> = {}): NetworkPath => ({
  from,
  to,
  ports: [KUBELET],
  rttUs: 420,
  underlay: null,
  overlay: FLOW,
  pod: null,
  ...change,
})

const checked = async (change: Partial<NetworkCheck>, ...args: readonly string[]) => {
  const check = {
    cluster: SAMPLE_CLUSTER.name,
    at: 0,
    hosts: ['one', 'two'],
    sampled: false,
    paths: [],
    findings: [],
    ...change,
  }
  const io = createFakeIo({ answers: { 'POST /api/v1/clusters/home/network-check': check } })
  return { code: await runCli(['check', 'network', 'home', ...args], io), out: io.said.out }
}

it('`drover check network` prints a host-to-host matrix and how much of the pod network was tested', async () => {
  expect(await checked({ paths: [path('one', 'two', { pod: true }), path('two', 'one')] })).toEqual({
    code: 0,
    out: `FROM \\ TO  one        two
one        -          ok 0.4 ms
two        ok 0.4 ms  -

2 of 2 paths between 2 hosts are fine.
The pod network was tested with full-size packets on 2 paths, 1 of them all the way to a pod.
`,
  })
})

it("`drover check network` exits with 3 and shows a path's first fault, or all faults with -o wide", async () => {
  const bad = { ports: [{ ...KUBELET, state: 'silent' as const }], overlay: { ...FLOW, pathMtu: 1350 } }
  const message = createMessage('finding.port-silent', {
    host: 'two',
    port: '10250/tcp',
    what: 'kubelet',
    others: 'one',
  })
  const check = {
    paths: [path('one', 'two', bad), path('two', 'one')],
    findings: [{ level: 'asks' as const, said: message, on: ['two'] }],
  }
  const { code, out } = await checked(check)
  expect([code, out]).toEqual([
    3,
    expect.stringMatching(/10250\/tcp SILENT \+1[^]*WARNING[^]*next: let the nodes reach/),
  ])
  expect((await checked(check, '-o', 'wide')).out).toMatch(
    /one +two +0.4 ms +- +MTU 1350, 0 of 20 lost +10250\/tcp silent/,
  )
})

it('`drover check network` lists only the faulty paths when there are too many hosts for a matrix', async () => {
  const hosts = Array.from({ length: 13 }, (_, at) => `h${String(at)}`)
  const { out } = await checked({ hosts, paths: [path('h0', 'h1'), path('h0', 'h2', { pod: false })] })
  expect(out).toMatch(/^FROM +TO .*\nh0 +h2 .*pod unreachable.*\n\n1 of 2 paths.*\nTime ran out/)
})
