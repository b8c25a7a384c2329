import { mkdir } from 'node:fs/promises'
import { dirname } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { K3S_LAYOUT, TIME_LIMITS_MS } from '@drover/protocol'
import {
  createEtcdReader,
  ETCD_SNAPSHOT_REQUEST,
  etcdMaintenanceRequest,
  etcdMemberRequest,
} from '../etcd.ts'
import { createHostFromSubsystems, type HostWriter } from '../host.ts'
import { buildChangeRequest, buildSupervisorRequest, createKubeReader } from '../kube.ts'
import type { LoopbackClient, LoopbackRequest } from '../loopback.ts'
import { absolutePath } from '../path.ts'
import { createWhich } from '../tools.ts'
import { createUnitActions } from '../units.ts'
import { readKineObjects, replaceKineObjects } from './kine-objects.ts'
import { copyDatabase, readKineObjectKeys } from './copy-database.ts'
import { saveEtcdSnapshot } from './save-etcd-snapshot.ts'
import { downloadFile } from './download.ts'
import { listMembersOfPeer, probeEtcdPeer } from './etcd-peer.ts'
import { runProgram, toolPath } from './exec.ts'
import { createHttpClient, createLoopbackClient } from './loopback.ts'
import { killProcess, readMounts, readProcesses, setSysctl } from './kernel.ts'
import { createFileReader } from './read-files.ts'
import { runInUnit } from './run-in-unit.ts'
import { readUnitLog, readUnitState, reloadUnits, runTool, runUnitVerb } from './systemd.ts'
import { getUploadStatus, sendFile, uploadFile } from './upload.ts'
import { createFileWriter } from './write-files.ts'
import { k3sPrograms } from '../read/k3s-markers.ts'

/**
 * This `pause` ignores a step's abort signal, because a command's files must stay until the command's unit
 * has ended.
 */
const SYSTEMD = { tools: { read: runTool, change: runTool }, units: { state: readUnitState }, pause: wait }

/** Returns a request whose certificates are read from `data`. */
const withCertificatesIn = (data: string, request: LoopbackRequest): LoopbackRequest => {
  const moved = (['ca', 'cert', 'key'] as const).flatMap((name) => {
    const path = request[name]
    return path === undefined
      ? []
      : [[name, absolutePath(path.replace(K3S_LAYOUT.data, () => data))] as const]
  })
  return { ...request, ...Object.fromEntries(moved) }
}

/**
 * Creates the host implementation for this machine. `signal` aborts pauses and downloads. `data` is k3s's
 * data folder, for hosts where Drover hasn't linked the standard path to that folder. `http` shares its
 * connections with other users.
 */
export const createRealHost = (
  signal: AbortSignal = new AbortController().signal,
  data?: string,
  http?: LoopbackClient,
): HostWriter => {
  const inDataFolder = (client: LoopbackClient): LoopbackClient =>
    data === undefined ? client : (request) => client(withCertificatesIn(data, request))
  const loopback = inDataFolder(createLoopbackClient(http))
  const files = { ...createFileReader(''), ...createFileWriter('') }
  return createHostFromSubsystems({
    files,
    units: {
      state: readUnitState,
      log: readUnitLog,
      ...createUnitActions(runUnitVerb),
      reload: reloadUnits,
      run: (command) => runInUnit(SYSTEMD, command),
    },
    tools: {
      has: async (tool) => toolPath(tool) !== null,
      read: (tool, args) => runTool(tool, args),
      which: createWhich(files),
      runVersion: (path) =>
        runProgram({ file: path, args: ['--version'], timeoutMs: TIME_LIMITS_MS.program }),
      change: (tool, args, stdin) => runTool(tool, args, stdin),
    },
    kernel: {
      processes: readProcesses,
      mounts: readMounts,
      kill: killProcess,
      setSysctl: (name, value) => setSysctl('', name, value),
    },
    sqlite: {
      objects: readKineObjects,
      replaceObjects: replaceKineObjects,
      objectKeys: (database) => readKineObjectKeys('', database),
      copy: (wanted) => copyDatabase('', wanted),
    },
    etcd: {
      ...createEtcdReader(loopback),
      canReachPeer: (peer) => probeEtcdPeer(peer),
      membersOfPeer: (peer) => listMembersOfPeer(peer),
      promote: (id) => loopback(etcdMemberRequest('promote', id)),
      remove: (id) => loopback(etcdMemberRequest('remove', id)),
      maintain: (request) => loopback(etcdMaintenanceRequest(request)),
      copy: (wanted) => saveEtcdSnapshot(ETCD_SNAPSHOT_REQUEST, wanted, signal),
    },
    kube: {
      ...createKubeReader(loopback, inDataFolder(createHttpClient(10_000))),
      kubectl: (args, timeoutMs = TIME_LIMITS_MS.program) =>
        runProgram({ file: k3sPrograms({ files }).binary, args: ['kubectl', ...args], timeoutMs }),
      change: (change) => loopback(buildChangeRequest(change)),
      changeShared: (change) => loopback(buildSupervisorRequest(change)),
    },
    net: {
      answersMdns: async (address, timeoutMs) =>
        (await import('./mdns.ts')).isAnsweredByMdns(address, timeoutMs),
      uploaded: (target) => getUploadStatus(target, signal),
      download: async (wanted) => {
        await mkdir(dirname(wanted.to), { recursive: true, mode: 0o755 })
        return downloadFile('', wanted, signal)
      },
      upload: (wanted) => uploadFile('', wanted, signal),
      send: (wanted) => sendFile('', wanted, signal),
    },
    // The restic modules are loaded on demand, so that they use no memory in the long-running agent.
    restic: {
      run: async (command) => {
        const kubectl = [k3sPrograms({ files }).binary, 'kubectl'] as const
        return (await import('./restic/run-restic.ts')).runRestic({ root: '', kubectl, signal }, command)
      },
      copy: async (copy) => (await import('./restic/copy-repository.ts')).copyRepository('', copy, signal),
      shadow: async (copy) => (await import('./shadow/take-shadow-copy.ts')).takeShadowCopy('', copy, signal),
    },
    pause: (ms) => wait(ms, undefined, { signal }).catch(() => undefined),
  })
}
