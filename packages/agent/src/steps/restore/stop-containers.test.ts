import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt } from '@drover/test/contracts/step/step-case.ts'
import { readHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { expect, it } from 'vitest'
import { parseInspectedContainers } from '../../core/k3s/containers.ts'
import { absolutePath } from '../../host/path.ts'
import { K3S_BIN_FOLDER } from '../../host/tools.ts'
import { stopContainers } from './stop-containers.ts'

const fresh = createPreparedHostFactory()

/** The namespace and grace period of each pod. A container's ID is the name of its pod. */
const PODS: Readonly<Record<string, readonly [string, number]>> = {
  coredns: ['kube-system', 30],
  'longhorn-manager-a': ['longhorn-system', 30],
  'instance-manager-a': ['longhorn-system', 30],
  db: ['shop', 120],
  batch: ['shop', 86_400],
}

const inspected = (id: string): object => ({
  status: {
    id,
    labels: { 'io.kubernetes.pod.name': id, 'io.kubernetes.pod.namespace': PODS[id]?.[0] },
    annotations: { 'io.kubernetes.pod.terminationGracePeriod': String(PODS[id]?.[1]) },
  },
})

const stopWith = async (stopCode: number) => {
  const root = await fresh('k3s.stop-pods')
  await fakeHostAt(root).files.write(absolutePath(`${K3S_BIN_FOLDER}/containerd`), '', 0o755)
  const stops: string[] = []
  const host = withHostOverrides(fakeHostAt(root), {
    units: {
      run: async ({ command: [, , verb, ...args] }) => {
        if (verb === 'stop') stops.push(args.join(' '))
        const stdout =
          verb === 'ps' ? Object.keys(PODS).join('\n') : JSON.stringify(args.slice(2).map(inspected))
        return { code: verb === 'stop' ? stopCode : 0, stdout, stderr: '', timedOut: false }
      },
    },
  })
  await stopContainers(host, { reportProgress: () => undefined, elapsed: () => 0 })
  return { stops, processes: readHostState(root).processes.length }
}

it("applications stop first, with their grace periods up to a limit, and Longhorn's volumes stay", async () =>
  expect(await stopWith(0)).toEqual({
    stops: [
      '--timeout=120 db',
      '--timeout=300 batch',
      '--timeout=30 coredns',
      '--timeout=30 longhorn-manager-a',
    ],
    processes: 2,
  }))

it("containers that containerd can't stop are killed", async () =>
  expect((await stopWith(1)).processes).toBe(0))

it('the output of an older crictl, one object after another, is read too', () => {
  const text = ['db', 'coredns'].map((id) => `${JSON.stringify(inspected(id), null, 2)}\n`).join('')
  expect(parseInspectedContainers(text)?.map(({ id }) => id)).toEqual(['db', 'coredns'])
})
