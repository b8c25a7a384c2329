import { mkdir } from 'node:fs/promises'
import { dirname } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { K3S_LAYOUT } from '@drover/protocol'
import { createEtcdReader, etcdMemberRequest, ETCD_SNAPSHOT_REQUEST } from '../etcd.ts'
import { createHostFromSubsystems, type HostWriter } from '../host.ts'
import { createKubeReader, buildChangeRequest, buildSupervisorRequest } from '../kube.ts'
import { createWhich } from '../tools.ts'
import { createUnitActions } from '../units.ts'
import { copyDatabase, readKineObjectKeys } from './copy-database.ts'
import { saveEtcdSnapshot } from './save-etcd-snapshot.ts'
import { downloadFile } from './download.ts'
import { runProgram, toolPath } from './exec.ts'
import { createHttpClient, createLoopbackClient } from './loopback.ts'
import { probeEtcdPeer } from './probe-etcd-peer.ts'
import { killProcess, readMounts, readProcesses } from './processes.ts'
import { createFileReader } from './read-files.ts'
import { setSysctl } from './set-sysctl.ts'
import { runUnitVerb, readUnitLog, readUnitState, reloadUnits, runTool } from './systemd.ts'
import { getUploadStatus, sendFile, uploadFile } from './upload.ts'
import { createFileWriter } from './write-files.ts'

/** Creates the host implementation for this machine. `signal` aborts pauses and downloads. */
export const createRealHost = (signal: AbortSignal = new AbortController().signal): HostWriter => {
  const loopback = createLoopbackClient()
  const files = { ...createFileReader(''), ...createFileWriter('') }
  return createHostFromSubsystems({
    files,
    units: { state: readUnitState, log: readUnitLog, ...createUnitActions(runUnitVerb), reload: reloadUnits },
    tools: {
      has: async (tool) => toolPath(tool) !== null,
      read: (tool, args) => runTool(tool, args),
      which: createWhich(files),
      runVersion: (path) => runProgram({ file: path, args: ['--version'], timeoutMs: 60_000 }),
      change: (tool, args, stdin) => runTool(tool, args, stdin),
    },
    kernel: {
      processes: readProcesses,
      mounts: readMounts,
      kill: killProcess,
      setSysctl: (name, value) => setSysctl('', name, value),
    },
    sqlite: {
      objectKeys: (database) => readKineObjectKeys('', database),
      copy: (wanted) => copyDatabase('', wanted),
    },
    etcd: {
      ...createEtcdReader(loopback),
      canReachPeer: (peer) => probeEtcdPeer(peer),
      promote: (id) => loopback(etcdMemberRequest('promote', id)),
      remove: (id) => loopback(etcdMemberRequest('remove', id)),
      copy: (wanted) => saveEtcdSnapshot(ETCD_SNAPSHOT_REQUEST, wanted, signal),
    },
    kube: {
      ...createKubeReader(loopback, createHttpClient(10_000)),
      kubectl: (args, timeoutMs) =>
        runProgram({ file: K3S_LAYOUT.binary, args: ['kubectl', ...args], timeoutMs }),
      change: (change) => loopback(buildChangeRequest(change)),
      changeShared: (change) => loopback(buildSupervisorRequest(change)),
    },
    net: {
      uploaded: (target) => getUploadStatus(target, signal),
      download: async (wanted) => {
        await mkdir(dirname(wanted.to), { recursive: true, mode: 0o755 })
        return downloadFile('', wanted, signal)
      },
      upload: (wanted) => uploadFile('', wanted, signal),
      send: (wanted) => sendFile('', wanted, signal),
    },
    pause: (ms) => wait(ms, undefined, { signal }).catch(() => undefined),
  })
}
