import { NetworkCheckSchema } from '@drover/protocol'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { applySpec, planSpec } from './drover/example-specs.ts'
import { startTestPod } from './drover/pods.ts'
import { openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const IS_REAL = process.env['K3S_BIN'] !== undefined

describe.skipIf(skipOrFail())('network checks between hosts', () => {
  let site: Site
  const spec = () => ({
    cluster: 'paths',
    k3s: { version: site.k3s.version, origin: 'cache' },
    servers: { names: ['one'] },
    agents: { names: ['two', 'three'] },
    options: { disable: ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik'] },
  })
  /** Adds a stray nftables rule to a host, in a chain that Drover doesn't treat as a firewall. */
  const injectRule = (host: string, hook: string, rule: string): Promise<string> =>
    site.lab
      .host(host)
      .must(`nft 'table inet harm { chain ${hook} { type filter hook ${hook} priority -450; ${rule}; }; }'`)
  const check = async (): Promise<{ code: number | null; text: string }> => {
    const { code, stdout } = await site.drover(['check', 'network', 'paths'])
    return { code, text: stdout }
  }

  beforeAll(async () => {
    site = await openSite({ name: 'paths', hosts: { one: 'server', two: 'worker', three: 'worker' } })
  })
  afterEach(async () => {
    await Promise.all(site.lab.hosts().map((host) => host.sh('nft delete table inet harm')))
  })
  afterAll(() => site.close())

  test('the plan reports whether a port rejects or drops packets, and fails if no node could join', async () => {
    await injectRule('one', 'input', 'tcp dport 6443 reject with tcp reset')
    await injectRule('two', 'input', 'udp dport 8472 drop')
    await injectRule('three', 'input', 'udp dport 8472 reject')
    const { code, text } = await planSpec(site, spec())
    expect(text).toContain('ERROR 6443/tcp (Kubernetes API) on one is closed to three, two')
    expect(text).toContain('8472/udp (pod network (vxlan)) on two is unreachable from one, three')
    expect(text).toContain('8472/udp (pod network (vxlan)) on three is closed to one, two')
    expect(code).toBe(3)
  })

  test('the plan reports a path MTU below the interface MTU, and packet loss', async () => {
    await injectRule('two', 'prerouting', 'udp dport 8472 meta length gt 1400 drop')
    await injectRule('three', 'input', 'udp dport 8472 meta length lt 200 numgen inc mod 5 0 drop')
    const { text } = await planSpec(site, spec())
    expect(text).toContain("packets above 1400 bytes don't reach two from one, three")
    expect(text).toMatch(/% of the packets from .* to three were lost/)
  })

  test('pre-install network probes free their ports for k3s, and a healthy network passes every check', async () => {
    expect(await applySpec(site, spec())).not.toMatch(/ failed: |is unreachable|is closed/)
    expect(await check()).toEqual({
      code: 0,
      text: expect.stringContaining('6 of 6 paths between 3 hosts are fine') as string,
    })
  })

  test.runIf(IS_REAL)('full-size packets reach a pod over the pod network', async () => {
    await startTestPod({
      on: site.lab.host('two'),
      server: site.lab.host('one'),
      isReal: true,
      index: 1,
      hostPorts: [],
    })
    await until(
      'the pod to be ready',
      async () => (await check()).text.includes('2 of them all the way to a pod') || null,
    )
    const { paths } = NetworkCheckSchema.parse(
      JSON.parse(await site.must(['check', 'network', 'paths', '-o', 'json'])),
    )
    expect(paths.map(({ overlay }) => overlay?.pathMtu)).toEqual(Array.from({ length: 6 }, () => 1_450))
  })

  test.runIf(IS_REAL).each([
    ['input', 'udp dport 8472 drop', "the pod network doesn't carry anything from one, three to two"],
    [
      'prerouting',
      'udp dport 8472 meta length gt 1400 drop',
      "packets above 1350 bytes don't get through the pod network",
    ],
    ['forward', 'drop', "two doesn't pass it on to its pods"],
  ])(
    '`drover check network` detects packets dropped in the nftables %s hook by the rule: %s',
    async (hook, rule, expected) => {
      await injectRule('two', hook, rule)
      expect(await check()).toEqual({ code: 3, text: expect.stringContaining(expected) as string })
    },
  )

  test("`drover status` shows the last network check's findings until a later check finds them fixed", async () => {
    await injectRule('two', 'input', 'tcp dport 10250 drop')
    expect((await check()).text).toMatch(/^one .* 10250\/tcp SILENT/m)
    const status = async (): Promise<string> =>
      (await site.drover(['status', 'paths'])).stdout.replaceAll(/\s+/g, ' ')
    expect(await status()).toContain('on two is unreachable from one, three')
    await site.lab.host('two').must('nft delete table inet harm')
    await until('the warning to go', async () => !(await status()).includes('is unreachable from') || null, {
      limitMs: 180_000,
      everyMs: 3_000,
    })
  })
})
