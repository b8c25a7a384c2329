import { mkdir } from 'node:fs/promises'
import { dirname } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { K3S } from '@drover/protocol'
import { etcdBy, memberRequest, SNAPSHOT } from '../etcd.ts'
import { hostFrom, type HostWriter } from '../host.ts'
import { kubeBy, sharedRequest } from '../kube.ts'
import { whichIn } from '../tools.ts'
import { verbsBy } from '../units.ts'
import { copyDatabase, objectKeys } from './copy-database.ts'
import { copyEtcd } from './copy-etcd.ts'
import { downloadTo } from './download.ts'
import { runProgram, toolPath } from './exec.ts'
import { createLoopback } from './loopback.ts'
import { peerHears } from './peer-hears.ts'
import { killProcess, readMounts, readProcesses } from './processes.ts'
import { createFileReader } from './read-files.ts'
import { setSysctl } from './set-sysctl.ts'
import { askSystemd, readLog, readUnit, reloadUnits, runTool } from './systemd.ts'
import { askUploaded, uploadFrom } from './upload.ts'
import { createFileWriter } from './write-files.ts'

/** Creates the host implementation for this machine. `signal` aborts pauses and downloads. */
export const createRealHost = (signal: AbortSignal = new AbortController().signal): HostWriter => {
  const ask = createLoopback()
  const files = { ...createFileReader(''), ...createFileWriter('') }
  return hostFrom({
    files,
    units: { state: readUnit, log: readLog, ...verbsBy(askSystemd), reload: reloadUnits },
    tools: {
      has: async (tool) => toolPath(tool) !== null,
      read: (tool, args) => runTool(tool, args),
      which: whichIn(files),
      askVersion: (path) => runProgram({ file: path, args: ['--version'], timeoutMs: 60_000 }),
      change: (tool, args, stdin) => runTool(tool, args, stdin),
    },
    kernel: {
      processes: readProcesses,
      mounts: readMounts,
      kill: killProcess,
      setSysctl: (name, value) => setSysctl('', name, value),
    },
    sqlite: {
      objectKeys: (database) => objectKeys('', database),
      copy: (wanted) => copyDatabase('', wanted),
    },
    etcd: {
      ...etcdBy(ask),
      hears: (peer) => peerHears(peer),
      promote: (id) => ask(memberRequest('promote', id)),
      remove: (id) => ask(memberRequest('remove', id)),
      copy: (wanted) => copyEtcd(SNAPSHOT, wanted, signal),
    },
    kube: {
      ...kubeBy(ask),
      kubectl: (args, timeoutMs) => runProgram({ file: K3S.binary, args: ['kubectl', ...args], timeoutMs }),
      changeShared: (change) => ask(sharedRequest(change)),
    },
    net: {
      uploaded: (target) => askUploaded(target, signal),
      download: async (wanted) => {
        await mkdir(dirname(wanted.to), { recursive: true, mode: 0o755 })
        return downloadTo('', wanted, signal)
      },
      upload: (wanted) => uploadFrom('', wanted, signal),
    },
    pause: (ms) => wait(ms, undefined, { signal }).catch(() => undefined),
  })
}
