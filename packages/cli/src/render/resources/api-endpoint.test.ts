import type { ClusterResponse } from '@drover/protocol'
import { SAMPLE_CLUSTER, SAMPLE_ETCD_STATUS } from '@drover/test/kit/cli/fixtures.ts'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { describe, expect, it } from 'vitest'
import { apiEndpointLines } from './api-endpoint.ts'

const [member] = SAMPLE_CLUSTER.members
if (member === undefined) throw new Error('the cluster has a member')

/** Builds a cluster of two servers. Kubeconfigs point to the first. */
const withFirst = (first: Partial<typeof member>, more: Partial<ClusterResponse> = {}): ClusterResponse => ({
  ...SAMPLE_CLUSTER,
  members: [
    { ...member, ...first },
    { ...member, host: 'node-2', ip: '10.0.0.12' },
  ],
  ...more,
})
const LOST = { online: false, node: 'notReady' } as const
const WORKS = 'API up   https://10.0.0.11:6443'

describe('API endpoint line', () => {
  it("the status shows another server's API address when the kubeconfig's server is down", () => {
    expect(apiEndpointLines(withFirst(LOST))).toEqual([
      'API up   https://10.0.0.12:6443',
      "https://10.0.0.11:6443, which kubeconfigs point to, isn't responding: node-1 is down. For a kubeconfig that works: drover kubeconfig home --server node-2",
    ])
    expect(apiEndpointLines(withFirst({ k3s: 'failed' }))).toHaveLength(2)
    expect(apiEndpointLines(withFirst(LOST), true)[1]).toMatch(/node-1 is down\. Yours fails over/)
  })

  it("the status keeps the kubeconfig's API address when only that server's Drover agent is offline", () => {
    expect(apiEndpointLines(withFirst({}))).toEqual([WORKS])
    expect(apiEndpointLines(withFirst({ online: false }))).toEqual([WORKS])
    expect(apiEndpointLines(withFirst(LOST, { apiEndpoint: 'https://k3s.example.org:6443' }))).toHaveLength(1)
    expect(apiEndpointLines(withFirst(LOST, { api: 'down' }))).toEqual(['API down   https://10.0.0.11:6443'])
  })

  it('the status shows no API address when no server is known to work', () => {
    const etcd = {
      ...SAMPLE_ETCD_STATUS,
      members: SAMPLE_ETCD_STATUS.members.map((one) => ({ ...one, host: 'node-2', healthy: false })),
    }
    expect(apiEndpointLines(withFirst(LOST, { etcd }))).toEqual([
      'API up',
      expect.stringMatching('node-1 is down$'),
    ])
  })

  it('the status shows which server holds the virtual IP, or a fix if none or several do', () => {
    const sharedBy = (...hosts: readonly string[]): readonly string[] =>
      apiEndpointLines(
        withFirst(
          {},
          { apiEndpoint: 'https://10.0.0.50:6443', vip: { address: '10.0.0.50', hosts: [...hosts] } },
        ),
      )
    expect(sharedBy('node-2')).toEqual(['API up   https://10.0.0.50:6443 (10.0.0.50 is on node-2)'])
    expect(sharedBy()[1]).toMatch(
      /^No server has 10\.0\.0\.50, .* For a kubeconfig that works: drover kubeconfig home --server node-1$/,
    )
    expect(sharedBy('node-1', 'node-2')[1]).toMatch(
      /^node-1 and node-2 all have 10\.0\.0\.50, .* protocol 112/,
    )
  })

  it("status and get clusters report an endpoint that isn't responding", async () => {
    const cluster = withFirst(LOST, { run: null })
    const answers = { 'GET /api/v1/clusters': [cluster], 'GET /api/v1/clusters/home': cluster }
    const message = async (...argv: readonly string[]): Promise<string> =>
      (await runCliCommand(argv, { answers })).said.out
    expect(await message('status')).toMatch(
      /^Cluster home {3}API up {3}https:\/\/10\.0\.0\.12:6443 .*\n.*10\.0\.0\.11/,
    )
    expect(await message('get', 'clusters', '-o', 'wide')).toContain(
      'https://10.0.0.11:6443 (not responding)',
    )
  })
})
