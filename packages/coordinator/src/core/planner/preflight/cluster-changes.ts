import {
  createMessage,
  type Finding,
  type HostId,
  K3S_LAYOUT,
  type PlannerInput,
  type PlanPhase,
  renderK3sConfig,
} from '@drover/protocol'
import { criticalValueOf } from '@drover/protocol/options'
import { hasEncryptionFlag } from '../desired-state/secrets-encryption.ts'
import { finding } from '../finding.ts'
import { hostConfig } from '../desired-state/host-config.ts'
import { firstServerOf } from '../cluster-state/members.ts'
import { isDropInChanged } from '../cluster-state/host-state.ts'
import { hostNameOf } from '../cluster-state/names.ts'

/** k3s reads these settings at its first start only. A later change is ignored or breaks the cluster. */
const FIRST_START_ONLY: Readonly<Record<string, string>> = {
  'cluster-cidr': 'network.pods',
  'service-cidr': 'network.services',
  'cluster-dns': 'options.cluster-dns',
  'cluster-domain': 'options.cluster-domain',
  'secrets-encryption-provider': 'options.secrets-encryption-provider',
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

/** A default that is written out is no change. */
const effectiveValueOf = (settings: ReadonlyMap<string, string>, key: string): string => {
  const value = settings.get(key)
  return criticalValueOf(value === undefined ? {} : { [key]: value.replaceAll('"', '') }, key)
}

const backendOf = (settings: ReadonlyMap<string, string>): string =>
  effectiveValueOf(settings, 'flannel-backend')

/**
 * Changing the flannel backend creates a new network, and hosts on the old one can't reach hosts on the new
 * one.
 */
const checkFlannelBackend = (
  was: ReadonlyMap<string, string>,
  wanted: ReadonlyMap<string, string>,
): readonly Finding[] => {
  const before = backendOf(was)
  const after = backendOf(wanted)
  return before === after || [before, after].includes('none')
    ? []
    : [finding('note', createMessage('finding.flannel-backend', { was: before, wanted: after }))]
}

/** Reports changes to spec fields that can't change after the first server has started. */
export const checkImmutableSettings = (input: PlannerInput): readonly Finding[] => {
  const seed = firstServerOf(input)
  if (seed?.own.k3s?.role !== 'server') return []
  if (!seed.own.k3s.wasActive || seed.own.config === null || isDropInChanged(seed)) return []
  const { text } = seed.own.config
  const was = settingsOf(text)
  const wanted = settingsOf(renderK3sConfig(hostConfig(input, seed.id)))
  const fixed = Object.entries(FIRST_START_ONLY).flatMap(([key, field]) => {
    const before = was.get(key) ?? 'not set'
    const isUnused = key === 'secrets-encryption-provider' && !hasEncryptionFlag(text)
    return isUnused || effectiveValueOf(was, key) === effectiveValueOf(wanted, key)
      ? []
      : [finding('fatal', createMessage('finding.immutable', { field, was: before }), [seed.id])]
  })
  return [...fixed, ...checkFlannelBackend(was, wanted)]
}

/** Returns the servers on which a plan starts k3s. */
const serversStartedIn = (phases: readonly PlanPhase[]): ReadonlySet<HostId> =>
  new Set(
    phases.flatMap(({ lines }) =>
      lines.flatMap(({ action }) => {
        const { kind, host } = action
        const starts = kind === 'k3s.start' && action.params.role === 'server'
        return starts || kind === 'k3s.to-etcd' || kind === 'k3s.restore' ? [host] : []
      }),
    ),
  )

/**
 * k3s overwrites edits to its bundled manifests when it starts, so every plan that restarts it warns about
 * them.
 */
export const checkOverwrittenManifests = (
  input: PlannerInput,
  phases: readonly PlanPhase[],
): readonly Finding[] =>
  [...serversStartedIn(phases)].flatMap((id) => {
    const files = input.view.hosts[id]?.measured?.value.traits?.editedManifests ?? []
    const args = {
      host: hostNameOf(input, id),
      files: files.join(', '),
      folder: `${K3S_LAYOUT.data}/server/manifests`,
    }
    return files.length === 0 ? [] : [finding('asks', createMessage('finding.manifests-undone', args), [id])]
  })
