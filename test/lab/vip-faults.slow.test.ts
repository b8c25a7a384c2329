import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { RunResponseSchema, type StepKind } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { applySpec } from './drover/example-specs.ts'
import { nextK3sBinary } from './drover/k3s-binary.ts'
import { readStepJournals } from './drover/journal-triggers.ts'
import { reachablePortsFrom } from './drover/port-probes.ts'
import { waitForVipHolder, vipPackagesFor, VIP_PROVIDER } from './drover/vip.ts'
import { listResources, openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const ADDRESS = '10.0.0.50'
const LONG_POLL = { limitMs: 600_000, everyMs: 2_000 }

describe.skipIf(skipOrFail())(`the virtual IP's holder (${VIP_PROVIDER}) loses power`, () => {
  let site: Site
  let spec: object = {
    cluster: 'vip',
    k3s: { version: 'VERSION', origin: 'cache' },
    servers: { names: ['one', 'two', 'three'] },
    vip: { address: ADDRESS, by: VIP_PROVIDER },
    options: { disable: ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik'] },
  }
  const status = async (): Promise<string> => (await site.drover(['status', 'vip'])).stdout
  /** Runs kubectl through the virtual IP, retrying until it succeeds. */
  const kubectl = (...args: readonly string[]): Promise<string> =>
    until(
      `kubectl ${args.join(' ')}`,
      () => site.kubectl(join(site.adminDir, 'kubeconfig'), ...args).catch(() => null),
      { ...LONG_POLL, saw: status },
    )
  const applying = (change: object): readonly string[] => {
    spec = { ...spec, ...change }
    return ['apply', '-f', site.spec('vip', JSON.stringify(spec)), '--yes']
  }
  const isDone = async (): Promise<true | null> => {
    const [run] = await listResources(site, 'runs', RunResponseSchema)
    if (run?.state === 'asking' || run?.state === 'failed') throw new Error(await status())
    return run?.state === 'done' || null
  }
  /**
   * Runs a command and cuts the VIP holder's power when any host receives a step of this kind. Boots it again
   * after `meanwhile`, and waits for the run to finish unattended.
   */
  const cutHolderDuring = async (
    command: readonly string[],
    kind: StepKind,
    meanwhile?: () => Promise<unknown>,
  ): Promise<void> => {
    const holder = await waitForVipHolder(site, ADDRESS)
    const since = Date.now()
    await site.must(command)
    const hasBegun = (): true | null =>
      site.lab.hosts().some((host) => readStepJournals(host, since).some((one) => one.kind === kind)) || null
    await until(`a step ${kind}`, hasBegun, { ...LONG_POLL, everyMs: 200, saw: status })
    await holder.powerCut()
    await meanwhile?.()
    await holder.boot()
    await until('the run to be done', isDone, { ...LONG_POLL, saw: status })
    await until(
      'its API to be ready',
      async () => (await holder.sh('k3s kubectl get --raw /readyz')).code === 0 || null,
      LONG_POLL,
    )
  }

  beforeAll(async () => {
    const hosts = { one: 'server', two: 'server', three: 'server', four: 'worker' }
    site = await openSite({ name: 'vip-faults', hosts, installed: vipPackagesFor(VIP_PROVIDER) })
    await applySpec(site, spec)
    writeFileSync(join(site.adminDir, 'kubeconfig'), await site.must(['kubeconfig', 'vip']), { mode: 0o600 })
  })
  afterAll(() => site.close())

  test("an agent that is joining through the virtual IP still joins when the IP's holder loses power", async () => {
    await cutHolderDuring(applying({ agents: { names: ['four'] } }), 'k3s.start', () =>
      kubectl('get', 'node', 'four'),
    )
    expect(await kubectl('get', 'nodes')).toMatch(/^four +Ready/m)
  })

  test("a firewall rollout completes when the virtual IP's holder loses power", async () => {
    const firewall = { admins: [`${site.lab.admin.address}/32`], expose: [{ ports: [6443], to: 'admins' }] }
    await cutHolderDuring(applying({ firewall }), 'firewall.stage', () => waitForVipHolder(site, ADDRESS))
    await kubectl('get', 'nodes')
    expect(await reachablePortsFrom(site.lab.stranger, ADDRESS, [22, 6443])).toEqual([])
  })

  test("a k3s upgrade completes when the virtual IP's holder loses power", async () => {
    const { path, version } = await nextK3sBinary(join(site.adminDir, 'next'), site.k3s)
    await site.must(['artifacts', 'import', path, '--version', version])
    await cutHolderDuring(applying({ k3s: { version, origin: 'cache' } }), 'k3s.start')
    expect((await kubectl('get', 'nodes')).split('\n').filter((line) => line.includes(version))).toHaveLength(
      4,
    )
  })

  test("a snapshot restore completes when the virtual IP's holder loses power", async () => {
    await site.must(['snapshot', 'create', 'vip', '--wait'], { timeoutMs: 120_000 })
    await kubectl('create', 'configmap', 'later')
    await cutHolderDuring(['restore', 'vip', '--latest', '--confirm', 'vip'], 'k3s.restore')
    expect(await kubectl('get', 'configmaps')).not.toContain('later')
  })

  test('`drover logs` works with two of three servers down, and the virtual IP returns once quorum does', async () => {
    const first = await waitForVipHolder(site, ADDRESS)
    await first.powerCut()
    const second = await waitForVipHolder(site, ADDRESS)
    await second.powerCut()
    await until(
      'status to name the quorum',
      async () => (await status()).includes('has lost its quorum') || null,
      { everyMs: 2_000, limitMs: 180_000, saw: status },
    )
    expect((await site.drover(['logs', 'vip', '--component', 'k3s', '--since', '1h'])).stdout).not.toBe('')
    await first.boot()
    expect(await kubectl('create', 'configmap', 'again')).toContain('created')
  })
})
