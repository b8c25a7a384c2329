import { randomUUID } from 'node:crypto'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type ExampleSpec, loadExampleSpec, skipWithoutWorkloads } from './drover/example-specs.ts'
import {
  createLonghornVolume,
  LONGHORN_PACKAGES,
  longhornKubectl,
  prepareContainerForLonghorn,
  waitForReplicasOn,
  withLonghornLabValues,
} from './drover/longhorn.ts'
import { kubectl } from './drover/pods.ts'
import { openSite, type Site } from './drover/site.ts'
import { GUEST_TIMEOUT_MS } from './guest/quick-start-tests.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const GUEST = { guest: {}, installed: LONGHORN_PACKAGES }
const TEXT = randomUUID()

// Attaching a volume needs iSCSI, which only a guest's kernel has. The server is a container, and only one guest
// runs k3s at a time, because two would need more than this machine's cores. In between, the server has the only replica.
describe.skipIf(skipOrFail() || skipWithoutWorkloads('guest-longhorn', ['longhorn']))(
  'a Longhorn volume in the two-vms example',
  { timeout: GUEST_TIMEOUT_MS },
  () => {
    let site: Site
    let spec: ExampleSpec
    let master: Host
    let volume: string

    const applyWithAgent = (name?: string): Promise<string> => {
      const text = JSON.stringify({ ...spec, agents: name === undefined ? undefined : { names: [name] } })
      return site.must(['apply', '-f', site.spec('home', text), '--yes', '--wait'], {
        timeoutMs: GUEST_TIMEOUT_MS,
      })
    }

    /** Runs a script in a pod that has the volume at /data, and returns its output. */
    const runPodOn = async (nodeName: string, script: string): Promise<string> => {
      const container = {
        name: 'main',
        image: 'docker.io/library/busybox:lab',
        imagePullPolicy: 'Never',
        command: ['sh', '-ec', script],
        volumeMounts: [{ name: 'data', mountPath: '/data' }],
      }
      const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
      const pod = {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name: nodeName },
        spec: { nodeName, restartPolicy: 'Never', containers: [container], volumes },
      }
      await kubectl(master, ['apply', '-f', '-'], JSON.stringify(pod))
      await until(
        `the pod on ${nodeName} to end`,
        async () =>
          /Succeeded|Failed/.exec(
            await kubectl(master, ['get', 'pod', nodeName, '-o', 'jsonpath={.status.phase}']),
          ),
        { limitMs: 900_000, everyMs: 5000, saw: () => kubectl(master, ['describe', 'pod', nodeName]) },
      )
      const output = await kubectl(master, ['logs', nodeName])
      await kubectl(master, ['delete', 'pod', nodeName])
      return output
    }

    const waitForDiskOn = (node: string): Promise<true> => {
      const saw = (): Promise<string> =>
        longhornKubectl(
          master,
          `get nodes.longhorn.io ${node} --ignore-not-found -o jsonpath={.status.diskStatus.*.conditions[*].status}`,
        )
      return until(`Longhorn's disk on ${node}`, async () => (await saw()) === 'True True' || null, {
        limitMs: 900_000,
        everyMs: 5000,
        saw,
      })
    }

    beforeAll(async () => {
      site = await openSite({
        name: 'guest-longhorn',
        hosts: { master: 'server', worker: 'worker', other: 'worker' },
        perHost: { worker: GUEST, other: GUEST },
      })
      master = site.lab.host('master')
      await prepareContainerForLonghorn(site, master)
      const example = await loadExampleSpec(site, 'two-vms', ['longhorn'])
      // The lab reaches its guests over SSH from its router, and a step there can take a minute.
      const admins = [site.lab.admin, site.lab.router].map(({ address }) => `${address}/32`)
      spec = withLonghornLabValues(
        { ...example, firewall: { ...(example['firewall'] as object), admins, window: 600 } },
        2,
      )
      // The server comes first, so that it gets all pods that can run anywhere.
      await applyWithAgent()
    }, GUEST_TIMEOUT_MS)
    afterAll(() => site.close())

    test('a pod writes to a volume that has a replica on each host', async () => {
      await applyWithAgent('worker')
      await waitForDiskOn('worker')
      volume = await createLonghornVolume(master, 'data')
      const output = await runPodOn('worker', `echo ${TEXT} >/data/text; sync; grep ' /data ' /proc/mounts`)
      expect(output).toContain(`/dev/longhorn/${volume} /data ext4`)
      await waitForReplicasOn(master, volume, ['master', 'worker'])
    })

    test('after that host has left the cluster, a pod on another host reads the same data', async () => {
      await applyWithAgent()
      await site.lab.host('worker').powerCut()
      await applyWithAgent('other')
      await waitForDiskOn('other')
      expect(await runPodOn('other', 'cat /data/text')).toBe(`${TEXT}\n`)
    })
  },
)
