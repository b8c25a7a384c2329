import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import {
  applySpec,
  canRunAddon,
  type ExampleSpec,
  loadExampleSpec,
  planSpec,
  skipWithoutWorkloads,
} from './drover/example-specs.ts'
import {
  createLonghornVolume,
  longhornKubectl,
  prepareContainerForLonghorn,
  waitForReplicasOn,
  withLonghornLabValues,
} from './drover/longhorn.ts'
import { kubectl, startTestPod, POD_PORT } from './drover/pods.ts'
import { udpSourcesReaching, reachablePortsFrom, httpStatusAt } from './drover/port-probes.ts'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const PORTS = [22, 80, 111, 443, 2379, 2380, 3260, 6443, 7946, 9100, 9500, 10_250, 30_080]
const FIRST = '10.0.0.100'
const hasPool = canRunAddon('metallb')
const hasLonghorn = !skipWithoutWorkloads('Longhorn in the two-vms example', ['metallb', 'longhorn'])

describe.skipIf(skipOrFail())('the two-vms example with MetalLB and Longhorn', () => {
  let site: Site
  let spec: ExampleSpec
  let master: Host
  let worker: Host
  const withMetallb = (fields: object): object => ({
    ...spec,
    addons: [{ ...spec.addons[0], name: 'metallb', ...fields }, ...spec.addons.slice(1)],
  })
  const withPool = (pool: string): object => withMetallb({ pool: [pool] })
  const waitForService = (): Promise<true> =>
    until(
      'the Service to answer',
      async () => (await httpStatusAt(site.lab.stranger, `http://${FIRST}/`)) === 404 || null,
    )

  beforeAll(async () => {
    site = await openSite({ name: 'two-vms', hosts: { master: 'server', worker: 'worker' } })
    master = site.lab.host('master')
    worker = site.lab.host('worker')
    spec = withLonghornLabValues(
      await loadExampleSpec(site, 'two-vms', ['metallb', ...(hasLonghorn ? ['longhorn'] : [])]),
    )
    if (hasLonghorn) for (const host of [master, worker]) await prepareContainerForLonghorn(site, host)
  })
  afterAll(() => site.close())

  test('planning rejects a MetalLB pool that contains an address in use by another machine', async () => {
    await site.lab.router.exec(['ip', 'address', 'add', '10.0.0.140/32', 'dev', 'br0'])
    const refused = await planSpec(site, withPool('10.0.0.100-10.0.0.150'))
    await site.lab.router.exec(['ip', 'address', 'delete', '10.0.0.140/32', 'dev', 'br0'])
    await master.must('ip neighbour flush all')
    expect(refused.text).toContain('ERROR something already answers at 10.0.0.140 in the pool')
    expect((await planSpec(site, withPool('10.0.0.100-10.0.0.150'))).text).not.toContain('already answers')
  })

  test('the two-vms example comes up, and nodes, admins and outsiders reach only their allowed ports', async () => {
    await applySpec(site, spec)
    const { admin, stranger } = site.lab
    const gossip = hasPool ? [7946] : []
    const pairs = [
      [worker, master],
      [master, worker],
      [admin, master],
      [admin, worker],
      [stranger, master],
      [stranger, worker],
    ] as const
    expect(await Promise.all(pairs.map(([from, to]) => reachablePortsFrom(from, to.address, PORTS)))).toEqual(
      [
        [80, 443, 6443, ...gossip, 10_250],
        [80, 443, ...gossip, 10_250],
        [22, 80, 443, 6443],
        [22, 80, 443],
        [80, 443],
        [80, 443],
      ],
    )
    expect(await udpSourcesReaching(master, 8472, [stranger, admin, worker])).toEqual([worker.address])
    expect(await udpSourcesReaching(worker, 8472, [stranger, admin, master])).toEqual([master.address])
  })

  test.runIf(hasLonghorn)(
    "when the run has finished, Longhorn's CSI driver is registered on both hosts",
    async () => {
      const drivers = await kubectl(master, [
        'get',
        'csinodes',
        '-o',
        'jsonpath={.items[*].spec.drivers[*].name}',
      ])
      expect(drivers).toBe('driver.longhorn.io driver.longhorn.io')
    },
  )

  test("planning rejects a MetalLB pool that is extended to include a node's address", async () => {
    expect((await planSpec(site, withPool('10.0.0.12-10.0.0.150'))).text).toContain(
      'ERROR 10.0.0.12 in the pool 10.0.0.12-10.0.0.150 is the address of worker',
    )
  })

  test.runIf(hasPool)(
    "a host answers ARP for a Service's address, and the exposed port reaches the pod",
    async () => {
      await startTestPod({ on: worker, server: master, isReal: true, index: 1, hostPorts: [] })
      await kubectl(master, [
        'create',
        'service',
        'loadbalancer',
        'web',
        ...[80, 81].map((port) => `--tcp=${String(port)}:${String(POD_PORT)}`),
      ])
      await waitForService()
      expect(await reachablePortsFrom(site.lab.stranger, FIRST, [80, 81])).toEqual([80])
      const macs = await Promise.all(
        [master, worker].map(async (host) => (await host.must('cat /sys/class/net/eth0/address')).trim()),
      )
      const { stdout } = await site.lab.router.exec(['ip', 'neighbour', 'show', FIRST])
      expect(macs).toContain(/lladdr (\S+)/.exec(stdout)?.[1])
      expect((await planSpec(site, withPool('10.0.0.100-10.0.0.160'))).text).not.toContain('already answers')
    },
  )

  /** Applies the spec with changed MetalLB fields, and waits until status matches the pattern. */
  const failsWith = async (fields: object, pattern: RegExp): Promise<string> => {
    const file = site.spec('changed', JSON.stringify(withMetallb(fields)))
    await site.must(['apply', '-f', file, '--yes'])
    const status = async (): Promise<string> =>
      (await site.drover(['status', 'home'])).stdout.replaceAll(/\s+/g, ' ')
    return until('status to say why', async () => pattern.exec(await status())?.[0] ?? null, {
      limitMs: 120_000,
      everyMs: 2_000,
      saw: status,
    })
  }

  test.runIf(hasPool)(
    "`drover status` shows Helm's error for a missing chart, and the old release keeps running",
    async () => {
      await failsWith(
        { chart: 'https://%{KUBERNETES_API}%/static/charts/metallb-9.9.9.tgz' },
        /Helm: .*metallb-9\.9\.9\.tgz.*404/,
      )
      expect(await waitForService()).toBe(true)
    },
  )

  test.runIf(hasPool)(
    'a failed Helm upgrade uninstalls nothing, and applying the earlier spec recovers it',
    async () => {
      await failsWith({ values: { controller: { priorityClassName: 'No_Name' } } }, /Helm: .*No_Name/)
      expect(await waitForService()).toBe(true)
      await applySpec(site, spec)
    },
  )

  /** Applies the spec, and runs the command that status offers if k3s is late to notice the uninstall. */
  const applyRemoval = async (): Promise<void> => {
    await site.must(['apply', '-f', site.spec('removal', JSON.stringify(spec)), '--yes'])
    const status = async (): Promise<string> =>
      (await site.drover(['status', 'home'])).stdout.replaceAll(/\s+/g, ' ')
    const isOver = async (): Promise<true | null> => {
      const text = await status()
      const [command] = /kubectl -n kube-system annotate .*?\)/.exec(text) ?? []
      if (command !== undefined) await master.exec(['sh', '-c', `k3s ${command}`])
      return text.includes('Drover is changing') ? null : true
    }
    await until('the removal to end', isOver, { limitMs: 900_000, everyMs: 10_000, saw: status })
    expect((await planSpec(site, spec)).text).toContain('Nothing to do')
  }

  test.runIf(hasPool)('removing MetalLB from the spec uninstalls it completely', async () => {
    await kubectl(master, ['delete', 'pod', 'web-worker'])
    spec = { ...spec, addons: spec.addons.slice(1) }
    await applyRemoval()
    expect(await kubectl(master, ['get', 'pods', '-n', 'metallb-system', '-o', 'name'])).toBe('')
    expect(await master.must("find /var/lib/rancher/k3s/server -name 'drover-metallb*'")).toBe('')
    expect(await reachablePortsFrom(worker, master.address, [7946])).toEqual([])
  })

  /** Starts a volume's engine and replicas without a block device, for which a container's kernel lacks iSCSI. */
  const startVolume = async (claim: string): Promise<string> => {
    const volume = await createLonghornVolume(master, claim)
    const lab = { id: 'lab', type: 'longhorn-api', nodeID: 'master', parameters: { disableFrontend: 'true' } }
    const patch = JSON.stringify({ spec: { attachmentTickets: { lab } } })
    await longhornKubectl(master, `patch volumeattachments.longhorn.io ${volume} --type=merge -p ${patch}`)
    await waitForReplicasOn(master, volume, ['master', 'worker'])
    return volume
  }

  let mirrored: string
  test.runIf(hasLonghorn)("a reboot ends only when Longhorn has rebuilt the host's replica", async () => {
    mirrored = await startVolume('mirrored')
    await site.must(['reboot', 'worker', '--yes', '--wait'], { timeoutMs: 900_000 })
    expect(
      await longhornKubectl(master, `get volumes.longhorn.io ${mirrored} -o jsonpath={.status.robustness}`),
    ).toBe('healthy')
  })

  test.runIf(hasLonghorn)(
    "removing a host moves a volume's last replica first, and leaves nothing of that host in Longhorn",
    async () => {
      const single = await startVolume('single')
      await longhornKubectl(
        master,
        `patch volumes.longhorn.io ${single} --type=merge -p {"spec":{"numberOfReplicas":1}}`,
      )
      await longhornKubectl(
        master,
        `delete replicas.longhorn.io -l longhornvolume=${single},longhornnode=master`,
      )
      await waitForReplicasOn(master, single, ['worker'])
      spec = { ...spec, agents: undefined }
      expect((await planSpec(site, spec)).text).toContain('healthy replicas only on worker: default/single.')
      await applySpec(site, spec)
      for (const volume of [mirrored, single]) await waitForReplicasOn(master, volume, ['master'])
      await longhornKubectl(master, 'wait --for=delete --timeout=60s nodes.longhorn.io/worker')
    },
  )

  test.runIf(hasLonghorn)("removing Longhorn works after the plan's command has confirmed it", async () => {
    spec = { ...spec, addons: [] }
    const [command = ''] =
      /kubectl -n longhorn-system patch .*?'\{.*?\}'/.exec((await planSpec(site, spec)).text) ?? []
    await master.must(`k3s ${command}`)
    await applyRemoval()
    const left = await kubectl(master, ['get', 'crds,storageclasses,csidrivers', '-o', 'name'])
    // Longhorn's uninstaller leaves this one.
    expect(left.match(/.*longhorn.*/g)).toEqual(['storageclass.storage.k8s.io/longhorn-static'])
  })
})
