import { type AddonSpec, createMessage, type Finding, type PlannerInput } from '@drover/protocol'
import { remainingMembersOf } from '../cluster-state/members.ts'
import { desiredLabelsAndTaints } from '../desired-state/node-labels.ts'
import { finding } from '../finding.ts'
import { isTraefikBoundToRole } from './traefik.ts'

const EXCLUDED_LABEL = 'node.kubernetes.io/exclude-from-external-load-balancers'

const mentions = ({ values = {} }: AddonSpec, key: string): boolean =>
  JSON.stringify(values).includes(`"${key}"`)

const isInstalled = (input: PlannerInput, { name }: AddonSpec): boolean =>
  remainingMembersOf(input, 'server').some(({ own }) => Object.hasOwn(own.manifests, name))

const checkTaints = (input: PlannerInput, addon: AddonSpec): readonly Finding[] => {
  const isTainted = remainingMembersOf(input).every(({ id }) =>
    desiredLabelsAndTaints(input, id).taints.some((taint) => !taint.endsWith(':PreferNoSchedule')),
  )
  if (!isTainted || mentions(addon, 'tolerations')) return []
  return [
    finding(
      isInstalled(input, addon) ? 'asks' : 'fatal',
      createMessage('finding.addon-tainted', { name: addon.name }),
    ),
  ]
}

const checkAnnouncers = (input: PlannerInput, addon: AddonSpec): readonly Finding[] => {
  const isExcluded = remainingMembersOf(input).every(({ id }) =>
    desiredLabelsAndTaints(input, id).labels.some((label) => label.startsWith(`${EXCLUDED_LABEL}=`)),
  )
  return isExcluded && !mentions(addon, 'ignoreExcludeLB')
    ? [finding('asks', createMessage('finding.metallb-excluded', { label: EXCLUDED_LABEL }))]
    : []
}

/** The add-on turns off k3s's Traefik first, so a chart that then fails would leave no ingress. */
const checkIngressClass = (input: PlannerInput, addon: AddonSpec): readonly Finding[] =>
  !isInstalled(input, addon) &&
  !mentions(addon, 'ingressClass') &&
  remainingMembersOf(input, 'server').some(
    ({ measured }) => measured?.value.traits?.foreignIngressClass === true,
  )
    ? [finding('fatal', createMessage('finding.ingress-class-taken', {}))]
    : []

/** Checks that the built-in add-ons have hosts to work on, and that no object is in their way. */
export const checkAddonPlacement = (input: PlannerInput): readonly Finding[] =>
  (remainingMembersOf(input).length === 0 ? [] : (input.spec.addons ?? [])).flatMap((addon) => {
    if (addon.name === 'metallb') return checkAnnouncers(input, addon)
    if (addon.name === 'longhorn') return checkTaints(input, addon)
    if (addon.name !== 'traefik') return []
    return [
      ...(isTraefikBoundToRole(input.spec) ? [] : checkTaints(input, addon)),
      ...checkIngressClass(input, addon),
    ]
  })
