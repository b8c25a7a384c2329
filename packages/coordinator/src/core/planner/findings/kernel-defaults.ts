import { DROVER, type Finding, type PlanInput, say, SYSCTL_NAMES } from '@drover/protocol'
import { finding } from './finding.ts'
import type { Member } from '../servers/members.ts'
import { wantedSysctls } from '../actions/prepared.ts'

/** Kernel defaults that the kubelet's container manager also checks, and that Drover doesn't set. */
const KERNELS_OWN: Readonly<Record<string, number>> = {
  'kernel.keys.root_maxkeys': 1_000_000,
  'kernel.keys.root_maxbytes': 25_000_000,
}

const runsWithThem = ({ own }: Member): boolean =>
  own.k3s?.wasActive === true && own.config?.text.includes('protect-kernel-defaults: true') === true

/**
 * Reports sysctls that a file read after Drover's overrides. With protect-kernel-defaults, the kubelet
 * wouldn't start after a reboot.
 */
const overridden = (input: PlanInput, member: Member): readonly Finding[] => {
  const { id, name, own } = member
  const wanted = wantedSysctls(input, member)
  // This doesn't block a running host, because it only fails at the next boot and can be fixed before then.
  const level = runsWithThem(member) ? 'note' : 'fatal'
  return SYSCTL_NAMES.flatMap((sysctl) => {
    const later = own.sysctls.later[sysctl]
    const want = wanted[sysctl]
    if (later === undefined || want === undefined || later.value === String(want)) return []
    return [
      finding(
        level,
        say('finding.sysctl-later', { host: name, ...later, sysctl, want, ours: DROVER.sysctlFile }),
        [id],
      ),
    ]
  })
}

/**
 * Reports kernel values that the kubelet would reject under protect-kernel-defaults and that Drover doesn't
 * fix.
 */
export const findKernelDefaults = (input: PlanInput, member: Member): readonly Finding[] => {
  const { id, name, measured } = member
  if (Object.keys(wantedSysctls(input, member)).length === 0) return []
  const kernel = measured?.value.kernel ?? {}
  const refused = Object.entries(KERNELS_OWN).flatMap(([sysctl, want]) => {
    const have = kernel[sysctl]
    if (runsWithThem(member) || have === undefined || have === want) return []
    return [finding('fatal', say('finding.kernel-defaults', { host: name, sysctl, want, have }), [id])]
  })
  return [...refused, ...overridden(input, member)]
}
