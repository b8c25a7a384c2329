import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { loadExampleSpec } from './drover/example-specs.ts'
import { kubectl } from './drover/pods.ts'
import { openSite, type Site } from './drover/site.ts'
import { GUEST_TIMEOUT_MS } from './guest/quick-start-tests.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const { K3S_BIN = '', K3S_ARM64_BIN = '' } = process.env
const SLOW = { timeoutMs: GUEST_TIMEOUT_MS }

const skipWithoutBinaries = (): boolean => {
  if (K3S_BIN !== '' && K3S_ARM64_BIN !== '') return false
  process.stdout.write('guest-arm64-agent: skipped, because it needs K3S_BIN and K3S_ARM64_BIN\n')
  return true
}

describe.skipIf(skipOrFail() || skipWithoutBinaries())(
  'the arm64 board of the example ha-vip, beside one of its servers',
  { timeout: GUEST_TIMEOUT_MS },
  () => {
    let site: Site

    beforeAll(async () => {
      site = await openSite({ name: 'arm64-agent', hosts: { 'polynode-1': 'server' }, otherArch: 'arm64' })
      const board = await site.lab.addHost({ name: 'pi', guest: { arch: 'arm64', cpus: 1 } })
      await site.must([
        'artifacts',
        'import',
        K3S_ARM64_BIN,
        '--arch',
        'arm64',
        '--version',
        site.k3s.version,
      ])
      await board.must(await site.must(['join-command', '--quiet']), SLOW)
      await until('the inventory of pi', () => site.inventory('pi').catch(() => null), { limitMs: 900_000 })
    }, GUEST_TIMEOUT_MS)
    afterAll(() => site.close())

    test('it joins as a Ready arm64 Node, with its labels', async () => {
      const { cluster, k3s, agents, nodes } = await loadExampleSpec(site, 'ha-vip')
      const spec = {
        cluster,
        k3s,
        servers: { names: ['polynode-1'] },
        agents: { ...(agents as object), names: ['pi'] },
        nodes,
        // The lab has no images for arm64.
        options: { disable: ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik'] },
      }
      const args = ['apply', '-f', site.spec('arm64', JSON.stringify(spec)), '--yes', '--wait']
      await site.must(args, SLOW)
      const server = site.lab.host('polynode-1')
      const node: unknown = JSON.parse(await kubectl(server, ['get', 'node', 'pi', '-o', 'json']))
      expect(node).toMatchObject({
        metadata: { labels: { edge: 'true', 'kubernetes.io/arch': 'arm64' } },
        status: { nodeInfo: { architecture: 'arm64', kubeletVersion: site.k3s.version } },
      })
      expect(node).not.toHaveProperty('metadata.labels.gpu')
      await kubectl(server, ['wait', 'node/pi', '--for=condition=Ready', '--timeout=60s'])
    })
  },
)
