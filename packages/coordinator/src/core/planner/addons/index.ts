import { type AddonSpec, type ClusterSpec, type Settled, textDigest, writeManifest } from '@drover/protocol'
import { approvedManifest } from '../../spec/manifest-summary.ts'
import { renderCertManager } from './cert-manager.ts'
import { renderLonghorn } from './longhorn.ts'
import { kubeVip } from './kube-vip.ts'
import { renderMetallb } from './metallb.ts'
import { renderMonitoring } from './monitoring.ts'
import type { Approved, Part, Render } from './part.ts'
import { renderTraefik } from './traefik.ts'

/**
 * The built-in add-ons. To add one, create a file in this folder and list it here, in `known-addons.ts` and
 * in the protocol's `charts.ts`.
 */
const KNOWN: Readonly<Record<string, Render>> = {
  metallb: renderMetallb,
  longhorn: renderLonghorn,
  'cert-manager': renderCertManager,
  traefik: renderTraefik,
  monitoring: renderMonitoring,
}

/** Manifests that other spec fields need. They are applied before all add-ons. */
const BEFORE: readonly ((approved: Approved) => readonly Part[])[] = [kubeVip]

/** A manifest file as it should be stored on every server. */
export type Manifest = {
  /** The add-on that it belongs to. */
  readonly addon: string
  readonly name: string
  readonly text: string
  readonly sha256: string
  readonly isEarly: boolean
  readonly chart: Part['chart']
}

const manifestOf = (addon: string, { name, body, watch, isEarly, chart }: Part): Manifest => {
  const text = writeManifest(watch, body)
  return { addon, name, text, sha256: textDigest(text), isEarly: isEarly === true, chart }
}

const render = (addon: AddonSpec, approved: Approved): readonly Manifest[] =>
  addon.manifest === undefined
    ? (KNOWN[addon.name]?.(addon, approved) ?? []).map((part) => manifestOf(addon.name, part))
    : approvedManifest(addon.manifest).files.map(({ suffix, ...file }) => ({
        ...file,
        addon: addon.name,
        name: `${addon.name}${suffix}`,
        isEarly: false,
        chart: undefined,
      }))

type Known = { readonly spec: ClusterSpec; readonly all: readonly Manifest[] }

/** Every planning round needs the manifests, and their inputs are immutable, so they are cached. */
const MADE = new WeakMap<Settled, Known>()

/** Returns the manifest files that a cluster's servers should have, in the order they are applied. */
export const wantedManifests = ({ spec, settled }: Approved): readonly Manifest[] => {
  const known = MADE.get(settled)
  if (known?.spec === spec) return known.all
  const approved = { spec, settled }
  const all = [
    ...BEFORE.flatMap((make) => make(approved)).map((part) => manifestOf(part.name, part)),
    ...(spec.addons ?? []).flatMap((addon) => render(addon, approved)),
  ]
  MADE.set(settled, { spec, all })
  return all
}
