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
 * Add-ons that Drover knows by name: a new one is a file beside this one, and a line here, in
 * `known-addons.ts` and in the protocol's `charts.ts`.
 */
const KNOWN: Readonly<Record<string, Render>> = {
  metallb: renderMetallb,
  longhorn: renderLonghorn,
  'cert-manager': renderCertManager,
  traefik: renderTraefik,
  monitoring: renderMonitoring,
}

/** What other fields of a spec need on the cluster; it comes before all add-ons. */
const BEFORE: readonly ((approved: Approved) => readonly Part[])[] = [kubeVip]

/** A file as it is to lie on each server. */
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

/** Each round of planning asks for them, and nothing of what they are made from is ever changed. */
const MADE = new WeakMap<Settled, Known>()

/** The files that the servers of a cluster are to have, in the order in which they are applied. */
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
