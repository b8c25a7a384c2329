import type { CheckCode } from '@drover/protocol'
import type { Check } from './check.ts'
import { checkFilesystem, checkLatency, checkNoexec, checkReadOnly, checkSpace } from './disk.ts'
import {
  checkCgroup,
  checkClock,
  checkClockApart,
  checkControllers,
  checkInotify,
  checkMemory,
  checkModules,
  checkSwap,
} from './machine.ts'
import { checkNvidiaRestart, checkNvidiaRuntime, checkPageSize } from './gpu.ts'
import { checkCloudSetup, checkFirewall, checkOverlap, checkRoute, checkWebPorts } from './network.ts'
import { checkForeignK3s, checkHostname, checkKubernetes, checkPorts, checkSelinux } from './others.ts'

/** The implementation of each host check that the protocol lists in `CHECKS`. */
export const JUDGES: Readonly<Record<CheckCode, Check>> = {
  'finding.controllers': checkControllers,
  'finding.cgroup': checkCgroup,
  'finding.modules': checkModules,
  'finding.memory': checkMemory,
  'finding.disk': checkSpace,
  'finding.read-only': checkReadOnly,
  'finding.noexec': checkNoexec,
  'finding.filesystem': checkFilesystem,
  'finding.latency': checkLatency,
  'finding.clock': checkClock,
  'finding.clock-apart': checkClockApart,
  'finding.hostname': checkHostname,
  'finding.selinux': checkSelinux,
  'finding.cloud-setup': checkCloudSetup,
  'finding.firewall-in-charge': checkFirewall,
  'finding.cidr-overlap': checkOverlap,
  'finding.no-route': checkRoute,
  'finding.inotify': checkInotify,
  'finding.page-size': checkPageSize,
  'finding.nvidia-runtime': checkNvidiaRuntime,
  'finding.nvidia-restart': checkNvidiaRestart,
  'finding.swap': checkSwap,
  'finding.web-port': checkWebPorts,
  'finding.used-port': checkPorts,
  'finding.foreign-k3s': checkForeignK3s,
  'finding.other-kubernetes': checkKubernetes,
}
