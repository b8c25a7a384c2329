import { join } from 'node:path'
import { ADDON_OS_PACKAGES } from '@drover/protocol'
import type { Host } from '../host.ts'
import { until } from '../until.ts'
import type { ExampleSpec } from './example-specs.ts'
import { createLocalAptRepo } from './local-apt-repo.ts'
import { kubectl } from './pods.ts'
import type { Site } from './site.ts'

const LONGHORN_PACKAGES = ADDON_OS_PACKAGES.longhorn.packages['apt-get']

/** Few pods, no web UI, no reports to Longhorn's makers, and room on a disk that is mostly full. */
const LAB_VALUES = {
  longhornUI: { replicas: 0 },
  csi: {
    // Longhorn's budgets stop the drain of a host that has the only attacher or provisioner.
    attacherReplicaCount: 2,
    provisionerReplicaCount: 2,
    resizerReplicaCount: 1,
    snapshotterReplicaCount: 1,
  },
  defaultSettings: {
    upgradeChecker: false,
    allowCollectingLonghornUsageMetrics: false,
    storageMinimalAvailablePercentage: 1,
    // Two cores are shared by all hosts, so a probe can take long.
    engineImagePodLivenessProbePeriod: 60,
    engineImagePodLivenessProbeTimeout: 50,
    instanceManagerPodLivenessProbeTimeout: 60,
  },
}

/** Gives the spec's Longhorn the values that a lab needs. */
export const withLonghornLabValues = (spec: ExampleSpec): ExampleSpec => ({
  ...spec,
  addons: spec.addons.map((addon) => (addon.name === 'longhorn' ? { ...addon, values: LAB_VALUES } : addon)),
})

/**
 * Gives a container a repository with Longhorn's packages, and a folder for replicas that isn't on an
 * overlay.
 */
export const prepareContainerForLonghorn = async (site: Site, host: Host): Promise<void> => {
  await createLocalAptRepo(host, join(site.adminDir, 'debs'), LONGHORN_PACKAGES)
  await host.must(
    `mkdir /var/lib/longhorn /var/lib/rancher/longhorn
echo '/var/lib/rancher/longhorn /var/lib/longhorn none bind' >>/etc/fstab; mount /var/lib/longhorn`,
  )
}

/** Runs kubectl in Longhorn's namespace. The arguments are separated by spaces. */
export const longhornKubectl = (server: Host, line: string): Promise<string> =>
  kubectl(server, ['-n', 'longhorn-system', ...line.split(' ')])

/** Creates a claim of the class `longhorn`, and returns the name of its volume. */
export const createLonghornVolume = async (server: Host, name: string): Promise<string> => {
  const spec = {
    storageClassName: 'longhorn',
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '64Mi' } },
  }
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name }, spec }
  await kubectl(server, ['apply', '-f', '-'], JSON.stringify(claim))
  return until(
    `claim ${name} to be bound`,
    async () => (await kubectl(server, ['get', 'pvc', name, '-o', 'jsonpath={.spec.volumeName}'])) || null,
    { limitMs: 300_000, everyMs: 2000, saw: () => kubectl(server, ['describe', 'pvc', name]) },
  )
}

/** Waits until exactly these Nodes have a healthy replica of the volume. */
export const waitForReplicasOn = (server: Host, volume: string, nodes: readonly string[]): Promise<true> => {
  const saw = (): Promise<string> =>
    longhornKubectl(
      server,
      `get replicas.longhorn.io -l longhornvolume=${volume} --no-headers -o custom-columns=:.spec.nodeID,:.spec.healthyAt,:.spec.failedAt`,
    )
  const healthy = async (): Promise<string> =>
    [...(await saw()).matchAll(/^(\S+) +\d\S+ *(?:<none>)?$/gm)]
      .map(([, node = '']) => node)
      .toSorted()
      .join()
  return until(`replicas on ${nodes.join(' and ')}`, async () => (await healthy()) === nodes.join() || null, {
    limitMs: 600_000,
    everyMs: 3000,
    saw,
  })
}
