import { setTimeout as delay } from 'node:timers/promises'
import { removeFakeHostDir } from '../../contracts/step/step-case.ts'
import type { ApiClient } from './api-client.ts'
import { type ControlPlane, startControlPlane } from './control-plane.ts'
import { createKubelets, type PodHooks } from './kubelets.ts'
import type { Machine } from './machine.ts'
import { registerNode, reportNode } from './nodes.ts'
import { LOCAL_PATH_CLASS, syncVolumes } from './provisioner.ts'
import { createTestHost, type TestHost } from './test-host.ts'

const ROUND_MS = 150

/** A real Kubernetes control plane, with stand-ins for the kubelets and local-path-provisioner. */
export type TestCluster = Omit<ApiClient, 'close'> &
  Pick<ControlPlane, 'takeSnapshot' | 'restoreSnapshot'> & {
    readonly port: number
    /** The path of the admin's kubeconfig. */
    readonly kubeconfig: string
    /** Assign to its fields to follow or steer pods. */
    readonly hooks: PodHooks
    /** Registers a ready Node. A name that had one before keeps its host and its files. */
    readonly addNode: (name: string) => Promise<TestHost>
    readonly hostOf: (name: string) => TestHost
    /** Stops a Node's kubelet, and marks the Node unreachable as Kubernetes does after a while. */
    readonly powerOff: (name: string) => Promise<void>
    readonly powerOn: (name: string) => Promise<void>
    /** Ends all programs and removes all files. Throws if a hook or a stand-in has failed. */
    readonly stop: () => Promise<void>
  }

/** Starts a cluster with these Nodes, whose addresses are 10.0.0.11 and up. */
export const startCluster = async (nodes: readonly string[] = ['one', 'two']): Promise<TestCluster> => {
  const plane = await startControlPlane()
  const { api } = plane
  const machines = new Map<string, Machine & TestHost>()
  const hooks: PodHooks = {}
  const errors: unknown[] = []
  const onError = (error: unknown): void => void errors.push(error)
  const kubelets = { api, machines, hooks, onError }
  let syncPods = createKubelets(kubelets)
  const stopped = new AbortController()
  /** A round, or the restore of a snapshot, during which the API is away. */
  let work: Promise<unknown> = Promise.resolve()
  const inTurn = (task: () => Promise<void>): Promise<void> => {
    const result = work.then(task)
    work = result.catch(() => undefined)
    return result
  }
  const rounds = (async () => {
    while (!stopped.signal.aborted) {
      await inTurn(() => syncVolumes(api, machines).then(syncPods)).catch(onError)
      await delay(ROUND_MS)
    }
  })()
  const hostOf = (name: string): Machine & TestHost => {
    const machine = machines.get(name)
    if (machine === undefined) throw new Error(`the cluster has no host ${name}`)
    return machine
  }
  const addNode = async (name: string): Promise<TestHost> => {
    machines.set(name, { ...(machines.get(name) ?? (await createTestHost(plane, name))), isOn: true })
    await registerNode(api, name, `10.0.0.${String(11 + [...machines.keys()].indexOf(name))}`)
    return hostOf(name)
  }
  const setPower = (name: string, isOn: boolean): Promise<void> => {
    hostOf(name).isOn = isOn
    return reportNode(api, name, isOn)
  }
  await api.change('POST', '/apis/storage.k8s.io/v1/storageclasses', LOCAL_PATH_CLASS)
  for (const name of nodes) await addNode(name)
  return {
    ...api,
    port: plane.port,
    kubeconfig: `${plane.folder}/kubeconfig`,
    takeSnapshot: plane.takeSnapshot,
    restoreSnapshot: (file) =>
      inTurn(async () => {
        await plane.restoreSnapshot(file)
        // After a restore, all pods start again.
        syncPods = createKubelets(kubelets)
      }),
    hooks,
    addNode,
    hostOf,
    powerOff: (name) => setPower(name, false),
    powerOn: (name) => setPower(name, true),
    stop: async () => {
      stopped.abort()
      await rounds
      await plane.stop()
      for (const { root } of machines.values()) removeFakeHostDir(root)
      if (errors.length > 0) throw new AggregateError(errors, 'a hook or a stand-in has failed')
    },
  }
}
