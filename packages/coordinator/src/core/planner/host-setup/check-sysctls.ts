import { DROVER_LAYOUT, type Finding, type PlannerInput, createMessage, SYSCTL_NAMES } from '@drover/protocol'
import { finding } from '../finding.ts'
import type { Member } from '../cluster-state/members.ts'
import { desiredSysctls } from '../desired-state/host-status.ts'

/** Kernel defaults that the kubelet's container manager also checks, and that Drover doesn't set. */
const UNMANAGED_SYSCTLS: Readonly<Record<string, number>> = {
  'kernel.keys.root_maxkeys': 1_000_000,
  'kernel.keys.root_maxbytes': 25_000_000,
}

const runsWithProtectedDefaults = ({ own }: Member): boolean =>
  own.k3s?.wasActive === true && own.config?.text.includes('protect-kernel-defaults: true') === true

/**
 * Reports sysctls that another sysctl file, loaded after Drover's, sets to a different value. With
 * protect-kernel-defaults, the kubelet wouldn't start after a reboot.
 */
const checkOverriddenSysctls = (input: PlannerInput, member: Member): readonly Finding[] => {
  const { id, name, own } = member
  const wanted = desiredSysctls(input, member)
  // This doesn't block a running host, because it only fails at the next boot and can be fixed before then.
  const level = runsWithProtectedDefaults(member) ? 'note' : 'fatal'
  return SYSCTL_NAMES.flatMap((sysctl) => {
    const later = own.sysctls.later[sysctl]
    const want = wanted[sysctl]
    if (later === undefined || want === undefined || later.value === String(want)) return []
    return [
      finding(
        level,
        createMessage('finding.sysctl-later', {
          host: name,
          ...later,
          sysctl,
          want,
          ours: DROVER_LAYOUT.sysctlFile,
        }),
        [id],
      ),
    ]
  })
}

/**
 * Reports kernel values that the kubelet would reject under protect-kernel-defaults and that Drover doesn't
 * fix.
 */
export const checkKernelDefaults = (input: PlannerInput, member: Member): readonly Finding[] => {
  const { id, name, measured } = member
  if (Object.keys(desiredSysctls(input, member)).length === 0) return []
  const kernel = measured?.value.kernel ?? {}
  const refused = Object.entries(UNMANAGED_SYSCTLS).flatMap(([sysctl, want]) => {
    const have = kernel[sysctl]
    if (runsWithProtectedDefaults(member) || have === undefined || have === want) return []
    return [
      finding('fatal', createMessage('finding.kernel-defaults', { host: name, sysctl, want, have }), [id]),
    ]
  })
  return [...refused, ...checkOverriddenSysctls(input, member)]
}
