import {
  createMessage,
  DROVER_LAYOUT,
  type Finding,
  type Message,
  type PlannerInput,
  SYSCTL_NAMES,
} from '@drover/protocol'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'
import { desiredSysctls } from '../desired-state/host-status.ts'
import { damagedSettingsMessages } from './damaged-settings.ts'

/** Returns one message for each setting of the k3s service that overrides Drover's config file. */
export const serviceOverrideMessages = (
  host: string,
  overrides: Readonly<Record<string, string>> = {},
): readonly Message[] =>
  Object.entries(overrides).map(([name, file]) =>
    createMessage('finding.service-override', { host, name, file }),
  )

/**
 * Warns when k3s on a host won't start as the spec says, because its systemd unit overrides a setting or an
 * older Drover wrote wrong values when adopting it.
 */
export const checkHostSettings = (member: Member): readonly Finding[] => {
  const { id, name: host, own } = member
  return [
    ...serviceOverrideMessages(host, own.config?.serviceOverrides),
    ...damagedSettingsMessages(member),
  ].map((message) => finding('asks', message, [id]))
}

/** Reports names under the spec's `nodes` that match no host in the cluster. */
export const checkUnknownNodeNames = (input: PlannerInput): readonly Finding[] => {
  const names = new Set(remainingMembersOf(input).map(({ name }) => name))
  return Object.keys(input.spec.nodes ?? {})
    .filter((name) => !names.has(name))
    .map((name) => finding('note', createMessage('finding.no-such-node', { name }), []))
}

/** A host stores an archive under its name, so it can't have two of one name. */
export const checkImageNames = (input: PlannerInput): readonly Finding[] =>
  [...new Set(remainingMembersOf(input).map(({ arch }) => arch))].flatMap((arch) =>
    [...Map.groupBy(input.spec.k3s.images?.[arch] ?? [], ({ name }) => name)]
      .filter(([, archives]) => new Set(archives.map(({ sha256 }) => sha256)).size > 1)
      .map(([name]) => finding('fatal', createMessage('finding.image-twice', { name, arch }), [])),
  )

/** Reports a host whose architecture has no image archive in the spec. That host needs internet access. */
export const checkImageArchives = (
  { spec }: PlannerInput,
  { id, name: host, arch }: Member,
): readonly Finding[] => {
  const { images = {}, origin } = spec.k3s
  const others = (['amd64', 'arm64'] as const).filter((one) => (images[one] ?? []).length > 0)
  if (others.length === 0 || others.includes(arch)) return []
  const message = createMessage('finding.no-images', { host, arch, others: others.join(', ') })
  return [finding(origin === 'release' ? 'note' : 'asks', message, [id])]
}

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
