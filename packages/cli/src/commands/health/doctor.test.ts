import { buildSampleConditions, k3sStoppedOn } from '@drover/test/kit/cli/conditions.ts'
import { SAMPLE_CLUSTER, SAMPLE_HOST } from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { type ClusterConditions, createMessage } from '@drover/protocol'
import { describe, expect, it } from 'vitest'

const CHECK = 'POST /api/v1/clusters/home/conditions/check'
const CLUSTER = { ...SAMPLE_CLUSTER, run: null }

const answersWith = (report: ClusterConditions): Readonly<Record<string, unknown>> => ({
  'GET /api/v1/clusters': [CLUSTER],
  'GET /api/v1/clusters/home': CLUSTER,
  'GET /api/v1/hosts/node-1': SAMPLE_HOST,
  'GET /api/v1/clusters/home/conditions': report,
  [CHECK]: report,
})

describe('drover doctor', () => {
  it('on a healthy cluster, says that it is checking, lists the conditions and exits with 0', async () => {
    const { code, said } = await runCliCommand(['doctor'], { answers: answersWith(buildSampleConditions(3)) })
    expect([code, said.err]).toEqual([0, 'Checking 1 host of home, for 20 s at most.\n'])
    expect(said.out).toMatchInlineSnapshot(`
      "home is healthy: every condition is True on 3 hosts.
      CONDITION      STATUS  ON                      REASON
      DiskAvailable  True    node-1, node-2, node-3  Passed
      K3sRunning     True    node-1, node-2, node-3  Passed
      NodesReady     True    cluster                 Passed
      "
    `)
  })

  it('names a workload that is too new a problem to fail a condition', async () => {
    const said = createMessage('finding.workloads-unready', { workloads: 'Deployment shop/web' })
    const clusters = [{ ...CLUSTER, findings: [{ level: 'note', said, on: [] }] }]
    const answers = { ...answersWith(buildSampleConditions(3)), 'GET /api/v1/clusters': clusters }
    const result = await runCliCommand(['doctor'], { answers })
    expect([result.code, result.said.out]).toEqual([
      0,
      expect.stringContaining('no pod is ready in Deployment shop/web'),
    ])
  })

  it('with a fault on 900 of 1,000 hosts, prints its cause and command once, first, and exits with 3', async () => {
    const answers = answersWith(buildSampleConditions(1000, (host) => Number(host.slice(5)) > 100))
    const { code, said } = await runCliCommand(['doctor', 'home'], { answers })
    expect(code).toBe(3)
    expect(said.out).toMatchInlineSnapshot(`
      "k3s is stopped on node-101. To fix it, run \`drover apply home\`.
        evidence: k3s.service is inactive
        K3sRunning has been False on node-101 to node-1000 for 3 min

      Conditions of home
      CONDITION      STATUS  ON                     REASON
      DiskAvailable  True    node-1 to node-1000    Passed
      K3sRunning     True    node-1 to node-100     Passed
      K3sRunning     False   node-101 to node-1000  K3sStopped
      NodesReady     False   cluster                NodeNotReady, because of K3sStopped
      "
    `)
  })

  it('with -o json, prints only the conditions on standard output', async () => {
    const report = buildSampleConditions(2, () => true)
    const { code, said } = await runCliCommand(['doctor', '-o', 'json'], { answers: answersWith(report) })
    expect([code, JSON.parse(said.out)]).toEqual([3, [report]])
  })

  it("prints a host's evidence on one line, without control characters", async () => {
    const condition = { ...k3sStoppedOn('node-1'), evidence: 'a\u001b[2Jb\nhome is healthy\u202e' }
    const report = {
      ...buildSampleConditions(1, () => true),
      hosts: [{ name: 'node-1', conditions: [condition] }],
    }
    const { said } = await runCliCommand(['doctor'], { answers: answersWith(report) })
    expect(said.out).toContain('\n  evidence: a[2Jb home is healthy\n')
  })
})

describe('conditions in other commands', () => {
  const answers = answersWith(buildSampleConditions(3, (host) => host === 'node-1'))
  const outputOf = async (line: string): Promise<string> =>
    (await runCliCommand(line.split(' '), { answers })).said.out

  it('`drover get conditions` merges equal conditions of several hosts', async () => {
    expect(await outputOf('get conditions')).toMatchInlineSnapshot(`
      "CLUSTER  CONDITION      STATUS  ON                      SINCE  REASON
      home     DiskAvailable  True    node-1, node-2, node-3  3 min  Passed
      home     K3sRunning     False   node-1                  3 min  K3sStopped
      home     K3sRunning     True    node-2, node-3          3 min  Passed
      home     NodesReady     False   cluster                 3 min  NodeNotReady, because of K3sStopped
      "
    `)
  })

  it("`drover describe` shows a host's own conditions, and all for a cluster", async () => {
    const host = await outputOf('describe host node-1')
    const cluster = await outputOf('describe cluster home')
    for (const text of [host, cluster])
      expect(text).toContain(
        '\nConditions\n  k3s is stopped on node-1. To fix it, run `drover apply home`.\n',
      )
    expect([host.includes('node-2'), host.includes('NodesReady')]).toEqual([false, false])
    expect(cluster).toMatch(/NodesReady +False +cluster/)
  })
})
