import { createMessage } from '@drover/protocol'
import { buildPlanResponse, buildLabelledHosts } from '@drover/test/kit/cli/plan-response.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { renderPlanSummary } from './plan-summary.ts'

const servers = { names: ['node-1', 'node-2', 'node-3'] }
const FIREWALL = { admins: ['192.168.0.0/16'] }
const IMAGES = {
  version: 'v1.36.2+k3s1',
  images: { amd64: [{ name: 'k3s-airgap-images-amd64.tar.zst', sha256: 'c'.repeat(64) }] },
}

const linesOf = (text: string): readonly string[] => text.trimEnd().split('\n')
const widthOf = (text: string): number => Math.max(...linesOf(text).map((line) => line.length))

describe('plan summary', () => {
  it('the plan summary puts hosts that run the same step on one line and prints notices last', () => {
    const text = renderPlanSummary(buildPlanResponse(buildLabelledHosts(3, 7), buildSpec({ servers })), 80)
    expect(text).toMatchInlineSnapshot(`
      "Plan for cluster home (36 steps on 10 hosts, in 11 groups)
      This plan creates home with 3 servers and 7 agents.
      server  node-1, node-2, node-3  10.0.0.11 to 10.0.0.13 on eth0  named in spec
      agent   node-4 to node-10       10.0.0.14 to 10.0.0.20 on eth0  role=worker

       1  node-1 to node-10       install k3s v1.36.2+k3s1 (origin: release)
       2  node-1, node-2, node-3  write the k3s server settings for cluster home
       3  node-4 to node-10       write the k3s agent settings for cluster home
       4  node-1                  start the k3s server of cluster home
       5  node-2                  start the k3s server of cluster home
       6  node-1                  promote node-2 to etcd voter
       7  node-4 to node-10       start the k3s agent of cluster home
       8  node-1                  point its k3s settings at another server
       9  node-3                  start the k3s server of cluster home
      10  node-1                  promote node-3 to etcd voter (tolerates 1 failure)
      11  node-1, node-2, node-3  set its schedules: snapshot (0 */6 * * *, UTC)

      A failed step is undone and retried up to 3 times, then needs attention.
      Details: drover describe plan fc-aaaaaaaaaaaaaaaa --steps

      info  kubectl works only while node-1 (10.0.0.11) is up, unless its kubeconfig
            has failover: drover kubeconfig home --failover
      "
    `)
  })

  it.each([
    { agents: 7, more: {}, most: 24 },
    { agents: 7, more: { firewall: FIREWALL, k3s: IMAGES }, most: 30 },
    { agents: 97, more: {}, most: 24 },
    { agents: 97, more: { servers: { select: { role: 'server' }, count: 3 } }, most: 24 },
    { agents: 97, more: { servers: { count: 3 } }, most: 24 },
    { agents: 97, more: { firewall: FIREWALL, k3s: IMAGES }, most: 30 },
  ])(
    'a plan summary of 3 servers, $agents agents and spec $more fits in $most lines of 80 columns',
    (options) => {
      const spec = buildSpec({ servers, ...options.more })
      const text = renderPlanSummary(buildPlanResponse(buildLabelledHosts(3, options.agents), spec), 80)
      expect(widthOf(text)).toBeLessThan(80)
      // Add two lines for the blank line and approval hint that follow the plan.
      expect(linesOf(text).length + 2).toBeLessThanOrEqual(options.most)
    },
  )

  it("the plan summary doesn't wrap lines without a terminal", () => {
    const text = renderPlanSummary(
      buildPlanResponse(buildLabelledHosts(3, 7), buildSpec({ servers, firewall: FIREWALL })),
      0,
    )
    expect(text).toMatch(/^ *4 {2}node-1 to node-10 +test new firewall rules for at most 180 s$/m)
    expect(text).toMatch(/^info +Drover has no machine .* on each host now$/m)
  })

  it('a plan summary with errors prints them last with their fixes, and omits the note on retries', () => {
    const hosts = buildLabelledHosts(3, 3, { measured: { diskFreeMb: 100, memoryMb: 100 } })
    const text = renderPlanSummary(buildPlanResponse(hosts, buildSpec({ servers })), 0)
    expect(linesOf(text).slice(-2)).toEqual([
      'ERROR  node-1 to node-6: each has 100 MB free for k3s and needs 2048 MB; on a full disk pods are evicted',
      "       next: free up space for k3s's data folder on node-1, set data-dir under options to a folder on a larger disk, or choose another host; likewise for the others",
    ])
    expect(text).not.toContain('A failed step is undone')
  })

  it("a note's next step is printed only if the plan has no steps, and so no link to its details", () => {
    const said = createMessage('finding.nvidia-restart', { host: 'node-1', unit: 'k3s' })
    const plan = {
      ...buildPlanResponse(buildLabelledHosts(3, 0), buildSpec({ servers })),
      findings: [{ level: 'note', said, on: [] }],
    }
    const next = 'next: run this on node-1: sudo systemctl restart k3s'
    expect(renderPlanSummary(plan, 0)).not.toContain(next)
    expect(renderPlanSummary({ ...plan, phases: [] }, 0)).toContain(next)
  })
})

it("reads each of a plan's reasons once, and not once for each host", () => {
  const plan = buildPlanResponse(buildLabelledHosts(3, 40), buildSpec({ servers }))
  let reads = 0
  const why = new Proxy(plan.why, {
    get: (target, key) => {
      reads += Number(key === '0')
      return Reflect.get(target, key) as unknown
    },
  })
  renderPlanSummary({ ...plan, why }, 80)
  expect(reads).toBeLessThan(5)
})
