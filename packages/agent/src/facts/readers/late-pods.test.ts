import { K3S_LAYOUT } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { newAuthority, signLeaf } from '@drover/test/kit/k3s-double/src/pki/certificates.ts'
import { newKey } from '@drover/test/kit/k3s-double/src/pki/keys.ts'
import { beforeEach, describe, expect, it } from 'vitest'
import type { HostWriter } from '../../host/host.ts'
import { KUBELET_CERTIFICATE } from '../../host/kube.ts'
import { absolutePath } from '../../host/path.ts'
import { startK3sIfNeeded } from '../../steps/k3s/start-k3s.ts'
import { readUnrecoveredPods, createUnrecoveredPodsReader } from './late-pods.ts'

/**
 * Builds a pod Table from rows such as `web 1/1 Running`, optionally followed by a UID that differs from the
 * name.
 */
const tableOf = (pods: readonly string[]): string =>
  JSON.stringify({
    kind: 'Table',
    columnDefinitions: [{ name: 'Name' }, { name: 'Ready' }, { name: 'Status' }],
    rows: pods.map((pod) => {
      const [name, ready, status, uid = name] = pod.split(' ')
      const deleted = status === 'Terminating' ? { deletionTimestamp: '2026-12-26T02:00:00Z' } : {}
      return { cells: [name, ready, status], object: { metadata: { uid, namespace: 'shop', ...deleted } } }
    }),
  })

const fresh = createPreparedHostFactory()
const api = {
  pods: null as readonly string[] | null,
  /** The phases of the pods that have ended. */
  phases: {} as Record<string, string>,
  asked: [] as string[],
  deployments: {} as Record<string, object>,
}

const deployment = (status: object): object => ({
  metadata: { generation: 2 },
  spec: { replicas: 1 },
  status: { observedGeneration: 2, replicas: 1, updatedReplicas: 1, availableReplicas: 1, ...status },
})

describe('pod recovery after a k3s restart', () => {
  let host: HostWriter

  const restartWith = async (file: string): Promise<void> => {
    await host.files.write(absolutePath(file), 'other: true\n', 0o755)
    await startK3sIfNeeded(host, { role: 'server', order: orderForCase('k3s.start', 1).id })
  }

  beforeEach(async () => {
    const root = await fresh('k3s.start')
    await executeStepOnFakeHost({ root, order: orderForCase('k3s.start') })
    Object.assign(api, {
      pods: ['web 1/1 Running', 'db 2/2 Running', 'broken 0/1 Error'],
      phases: {},
      asked: [],
      deployments: {},
    })
    host = fakeHostAt(root, ({ url }) => {
      api.asked.push(decodeURIComponent(url))
      const [, name] = url.split('/deployments/')
      if (name !== undefined)
        return {
          status: name in api.deployments ? 200 : 404,
          body: JSON.stringify(api.deployments[name] ?? {}),
        }
      // The kubelet gives a pod that it evicts the phase Failed, or Succeeded if its containers exit with 0.
      const isSelected = (pod: string): boolean =>
        !decodeURIComponent(url).includes(`status.phase!=${api.phases[pod] ?? 'Running'}`)
      return api.pods === null ? null : { status: 200, body: tableOf(api.pods.filter(isSelected)) }
    })
    const about = { commonName: 'system:node:one', organization: 'system:nodes', use: 'client' } as const
    const certificate = await signLeaf(await newAuthority('k3s-client-ca'), about, await newKey())
    await host.files.write(KUBELET_CERTIFICATE, certificate, 0o644)
  })

  it("lists pods that were ready before an upgrade and aren't now, excluding deleted ones", async () => {
    await restartWith(K3S_LAYOUT.nextBinary)
    expect(api.asked.filter((url) => url.includes('/pods'))).toEqual([
      expect.stringContaining('spec.nodeName=one,'),
    ])
    expect(await readUnrecoveredPods(host)).toEqual([])
    api.pods = ['web 0/1 CrashLoopBackOff', 'db 1/2 Running', 'broken 0/1 Error', 'new 0/1 Pending']
    expect(await readUnrecoveredPods(host)).toEqual(['shop/web (CrashLoopBackOff)', 'shop/db (1/2 ready)'])
    api.pods = ['web 0/1 Terminating', 'db 0/2 Pending another']
    expect(await readUnrecoveredPods(host)).toEqual([])
    api.pods = null
    expect(await readUnrecoveredPods(host)).toBeNull()
  })

  it("doesn't list an evicted pod, which never starts again", async () => {
    await restartWith(K3S_LAYOUT.nextBinary)
    api.phases = { 'web 0/1 Evicted': 'Failed', 'db 0/2 Completed': 'Succeeded' }
    api.pods = [...Object.keys(api.phases), 'web-2 1/1 Running']
    expect(await readUnrecoveredPods(host)).toEqual([])
  })

  it("lists the packaged Deployments that were available before an upgrade and aren't now", async () => {
    const down = deployment({ availableReplicas: 0 })
    api.deployments = { coredns: deployment({}), traefik: deployment({}), 'metrics-server': down }
    await restartWith(K3S_LAYOUT.nextBinary)
    expect(await readUnrecoveredPods(host)).toEqual([])
    api.deployments = {
      coredns: down,
      traefik: deployment({ observedGeneration: 1 }),
      'metrics-server': down,
    }
    expect(await readUnrecoveredPods(host)).toEqual([
      'Deployment kube-system/coredns (0/1 available)',
      'Deployment kube-system/traefik (still rolling out)',
    ])
  })

  it("doesn't query pods after a restart that isn't an upgrade", async () => {
    await restartWith(K3S_LAYOUT.dropIn)
    expect([await readUnrecoveredPods(host), api.asked]).toEqual([[], []])
  })

  it('pods are watched for 15 minutes after a k3s upgrade, and a failing one until it recovers', async () => {
    await restartWith(K3S_LAYOUT.nextBinary)
    let now = Date.now()
    const read = createUnrecoveredPodsReader(() => now)
    api.pods = ['web 0/1 Error']
    expect(await read(host)).toEqual(['shop/web (Error)'])
    now += 3_600_000
    expect(await read(host)).toEqual(['shop/web (Error)'])
    api.pods = ['web 1/1 Running']
    expect(await read(host)).toEqual([])
    Object.assign(api, { pods: ['web 0/1 Error'], asked: [] })
    expect([await read(host), api.asked]).toEqual([[], []])
  })
})
