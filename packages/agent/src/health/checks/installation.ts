import { k3sUnitOf } from '@drover/protocol'
import { parseK3sVersionOutput } from '../../core/k3s/install/programs.ts'
import type { FileStat } from '../../host/files.ts'
import type { HostReader } from '../../host/host.ts'
import { k3sPrograms, readK3sInstallRecord, recordedBinaryHash } from '../../host/read/k3s-markers.ts'
import { type CheckResult, failed, type HostContext, type K3sCheck, PASSED, unknown } from '../check.ts'
import { readOwnNode } from './node.ts'
import { whyNotAtBoot } from '../../host/read/services.ts'

const readVersion = async (host: HostReader, file: FileStat): Promise<string | null> => {
  const record = await readK3sInstallRecord(host)
  if (record !== null && recordedBinaryHash(record, file) !== null) return record.version
  return parseK3sVersionOutput((await host.tools.runVersion(k3sPrograms(host).binary)).stdout)
}

/**
 * Checks that the running k3s is the release that is on disk. The running version is taken from the kubelet's
 * report. The process's executable doesn't show it, because k3s runs an unpacked copy of itself.
 */
export const createInstallationCheck = (): K3sCheck => {
  let known: { readonly file: string; readonly version: string | null } | null = null
  return async (context) => {
    const subject = k3sPrograms(context.host).binary
    const path = await context.host.files.realPath(subject)
    const stat = path === null ? null : await context.host.files.stat(path)
    if (stat === null) return failed('BinaryReplaced', { subject, evidence: `${subject} is missing` })
    const file = JSON.stringify(stat)
    if (known?.file !== file || known.version === null)
      known = { file, version: await readVersion(context.host, stat).catch(() => null) }
    const { version } = known
    if (version === null)
      return failed('BinaryReplaced', { subject, evidence: `${subject} --version reports no k3s version` })
    const running = (await readOwnNode(context))?.status.nodeInfo.kubeletVersion
    if (running === undefined) return unknown('NodeMissing')
    const evidence = `${running} is running, and ${subject} is ${version}`
    // After an upgrade, the kubelet takes some seconds to report its new version.
    return running === version ? PASSED : failed('BinaryReplaced', { subject, evidence, graceMs: 30_000 })
  }
}

/** Checks that k3s and the Drover agent start when the host boots. */
export const checkBoot = async ({ host, role }: HostContext): Promise<CheckResult> => {
  const k3s = await whyNotAtBoot(host, k3sUnitOf(role))
  if (k3s !== null) return failed(k3s.endsWith('masked') ? 'K3sMasked' : 'K3sDisabled', { evidence: k3s })
  const agent = await whyNotAtBoot(host, 'drover-agent')
  return agent === null ? PASSED : failed('DroverAgentDisabled', { evidence: agent })
}
