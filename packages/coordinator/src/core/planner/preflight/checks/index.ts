import type { HostCheckCode } from '@drover/protocol'
import type { HostCheck } from './check.ts'
import { checkDiskLatency, checkDiskSpace, checkNoexec, checkReadOnlyFolders, checkStorage } from './disk.ts'
import {
  checkCgroupControllers,
  checkClock,
  checkClockSkew,
  checkContainer,
  checkInotify,
  checkKernelModules,
  checkMemory,
  checkPageSize,
  checkSwap,
} from './machine.ts'
import {
  checkCidrOverlap,
  checkCloudSetup,
  checkDefaultRoute,
  checkOtherFirewall,
  checkWebPorts,
} from './network.ts'
import { checkForeignK3s, checkHostname, checkOtherKubernetes, checkUsedPorts } from './conflicts.ts'
import { checkCgroupVersion } from './cgroup-version.ts'
import { GPU_CHECKS } from './gpus.ts'
import { checkFapolicyd, checkSelinux, checkSelinuxFolders } from './security-modules.ts'

/** The implementation of each host check that the protocol package lists in `HOST_CHECKS`. */
export const HOST_CHECK_EVALUATORS: Readonly<Record<HostCheckCode, HostCheck>> = {
  'finding.controllers': checkCgroupControllers,
  'finding.cgroup': checkCgroupVersion,
  'finding.modules': checkKernelModules,
  'finding.kmsg': checkContainer('finding.kmsg'),
  'finding.proc-sys': checkContainer('finding.proc-sys'),
  'finding.user-namespace': checkContainer('finding.user-namespace'),
  'finding.memory': checkMemory,
  'finding.disk': checkDiskSpace,
  'finding.read-only': checkReadOnlyFolders,
  'finding.noexec': checkNoexec,
  'finding.filesystem': checkStorage('finding.filesystem'),
  'finding.zfs': checkStorage('finding.zfs'),
  'finding.latency': checkDiskLatency,
  'finding.clock': checkClock,
  'finding.clock-apart': checkClockSkew,
  'finding.hostname': checkHostname,
  'finding.selinux': checkSelinux,
  'finding.selinux-folder': checkSelinuxFolders,
  'finding.fapolicyd': checkFapolicyd,
  'finding.cloud-setup': checkCloudSetup,
  'finding.firewall-in-charge': checkOtherFirewall,
  'finding.cidr-overlap': checkCidrOverlap,
  'finding.no-route': checkDefaultRoute,
  'finding.inotify': checkInotify,
  'finding.page-size': checkPageSize,
  ...GPU_CHECKS,
  'finding.swap': checkSwap,
  'finding.web-port': checkWebPorts,
  'finding.used-port': checkUsedPorts,
  'finding.foreign-k3s': checkForeignK3s,
  'finding.other-kubernetes': checkOtherKubernetes,
}
