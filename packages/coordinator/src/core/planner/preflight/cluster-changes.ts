import { type Finding, type PlannerInput, renderK3sConfig, createMessage } from '@drover/protocol'
import { finding } from '../finding.ts'
import { hostConfig } from '../desired-state/host-config.ts'
import { firstServerOf } from '../cluster-state/members.ts'
import { isDropInChanged } from '../cluster-state/drift.ts'

/** k3s reads these settings at its first start only. A later change is ignored or breaks the cluster. */
const FIRST_START_ONLY: Readonly<Record<string, string>> = {
  'cluster-cidr': 'network.pods',
  'service-cidr': 'network.services',
  'cluster-dns': 'options.cluster-dns',
  'cluster-domain': 'options.cluster-domain',
  'secrets-encryption': 'options.secrets-encryption',
}

/** Reads the values from the text of Drover's drop-in. List items are joined by commas. */
const settingsOf = (text: string): ReadonlyMap<string, string> =>
  new Map(
    [...text.matchAll(/^([a-z][a-z0-9-]*):(.*(?:\n {2}- .*)*)/gm)].map(([, key, value]) => [
      String(key),
      String(value)
        .replace(/^(?: |\n {2}- )/, '')
        .replaceAll('\n  - ', ', '),
    ]),
  )

const backendOf = (settings: ReadonlyMap<string, string>): string =>
  settings.get('flannel-backend') ?? 'vxlan'

/**
 * Changing the flannel backend creates a new network, and hosts on the old one can't reach hosts on the new
 * one.
 */
const checkFlannelBackend = (
  was: ReadonlyMap<string, string>,
  wanted: ReadonlyMap<string, string>,
): readonly Finding[] => {
  const [before, after] = [backendOf(was), backendOf(wanted)]
  return before === after || [before, after].includes('none')
    ? []
    : [finding('note', createMessage('finding.flannel-backend', { was: before, wanted: after }))]
}

/** Reports changes to spec fields that can't change after the first server has started. */
export const checkImmutableSettings = (input: PlannerInput): readonly Finding[] => {
  const seed = firstServerOf(input)
  if (seed?.own.k3s?.role !== 'server') return []
  if (!seed.own.k3s.wasActive || seed.own.config === null || isDropInChanged(seed)) return []
  const was = settingsOf(seed.own.config.text)
  const wanted = settingsOf(renderK3sConfig(hostConfig(input, seed.id)))
  const fixed = Object.entries(FIRST_START_ONLY).flatMap(([key, field]) => {
    const before = was.get(key) ?? 'not set'
    return before === (wanted.get(key) ?? 'not set')
      ? []
      : [finding('fatal', createMessage('finding.immutable', { field, was: before }), [seed.id])]
  })
  return [...fixed, ...checkFlannelBackend(was, wanted)]
}
