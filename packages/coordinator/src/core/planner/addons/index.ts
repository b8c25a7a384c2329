import {
  type AddonSpec,
  builtInAddonChart,
  type ClusterSpec,
  type HostFacts,
  renderManifest,
  type ResolvedConfig,
  textDigest,
} from '@drover/protocol'
import { bootstrapAddonsOf, summarizeApprovedManifest, managedAddonsOf } from '@drover/protocol/spec'
import { renderCertManager } from './cert-manager.ts'
import { loginFilesOf, renderChart } from './chart.ts'
import { ADDON_REVISION, resolvedChartOf } from './resolve-charts.ts'
import { renderLonghorn } from './longhorn.ts'
import { renderKubeVip } from '../vip/kube-vip.ts'
import { renderVipIngress } from '../failover/vip-ingress.ts'
import { renderWorkloadFailover } from '../failover/workload-failover.ts'
import { withSecrets } from './manifest-secrets.ts'
import { renderMetallb } from './metallb.ts'
import { renderMonitoring } from './monitoring.ts'
import type { AddonFile, AddonRenderer, ApprovedConfig } from '../desired-state/addon-file.ts'
import { renderTraefik } from './traefik.ts'

/**
 * The built-in add-ons. To add one, create a file in this folder and list it here, in `known-addons.ts` and
 * in the protocol's `charts.ts`. When one's files change, raise `ADDON_REVISION`.
 */
const RENDERERS: Readonly<Record<string, AddonRenderer>> = {
  metallb: renderMetallb,
  longhorn: renderLonghorn,
  'cert-manager': renderCertManager,
  traefik: renderTraefik,
  monitoring: renderMonitoring,
}

/** Manifests that other spec fields need. They are applied before all add-ons. */
const SYSTEM_MANIFESTS: readonly ((approved: ApprovedConfig) => readonly AddonFile[])[] = [
  renderKubeVip,
  renderWorkloadFailover,
  renderVipIngress,
]

/** A manifest file as it should be stored on every server. */
export type AddonManifest = {
  /** The add-on that it belongs to. */
  readonly addon: string
  readonly name: string
  readonly text: string
  readonly sha256: string
  readonly isEarly: boolean
  readonly chart: AddonFile['chart']
  /** The named secrets that servers put into it. Omitted if it is written as it is. */
  readonly secrets?: readonly string[]
}

const manifestOf = (addon: string, { name, body, watch, isEarly, chart }: AddonFile): AddonManifest => {
  const text = renderManifest(watch, body)
  return { addon, name, text, sha256: textDigest(text), isEarly: isEarly === true, chart }
}

const chartFilesOf = (addon: AddonSpec, approved: ApprovedConfig): readonly AddonFile[] => {
  const render = (Object.hasOwn(RENDERERS, addon.name) ? RENDERERS[addon.name] : undefined) ?? renderChart
  return [
    ...loginFilesOf(addon),
    ...render({ ...addon, resolved: resolvedChartOf(approved.resolved, addon) }, approved),
  ]
}

const renderAddon = (addon: AddonSpec, approved: ApprovedConfig): readonly AddonManifest[] =>
  addon.manifest === undefined
    ? chartFilesOf(addon, approved).map((part) => manifestOf(addon.name, part))
    : summarizeApprovedManifest(addon.manifest).files.map(({ suffix, ...file }) => ({
        ...file,
        addon: addon.name,
        name: `${addon.name}${suffix}`,
        isEarly: false,
        chart: undefined,
      }))

type CachedManifests = { readonly spec: ClusterSpec; readonly all: readonly AddonManifest[] }

/** Every planning round needs the manifests, and their inputs are immutable, so they are cached. */
const MANIFEST_CACHE = new WeakMap<ResolvedConfig, CachedManifests>()

/** Returns the manifest files that a cluster's servers should have, in order: bootstrap add-ons come first. */
export const desiredManifests = ({ spec, resolved }: ApprovedConfig): readonly AddonManifest[] => {
  const cached = MANIFEST_CACHE.get(resolved)
  if (cached?.spec === spec) return cached.all
  const approved = { spec, resolved }
  const addons = [...managedAddonsOf(spec)]
  const all = [
    ...SYSTEM_MANIFESTS.flatMap((make) => make(approved)).map((part) => manifestOf(part.name, part)),
    ...[...new Set([...bootstrapAddonsOf({ addons }), ...addons])].flatMap((addon) =>
      renderAddon(addon, approved).map((file) =>
        addon.bootstrap === true ? { ...file, isEarly: true } : file,
      ),
    ),
  ].map((manifest) => withSecrets(manifest, resolved.secrets))
  MANIFEST_CACHE.set(resolved, { spec, all })
  return all
}

/**
 * Returns the installed add-ons that this release renders differently from the one that approved them. Their
 * files are left alone until a user applies the spec. `reports` has each server's manifests.
 */
export const addonsWithPendingUpdate = (
  approved: ApprovedConfig,
  reports: readonly HostFacts['manifests'][],
): readonly string[] =>
  managedAddonsOf(approved.spec)
    .filter(
      (addon) =>
        builtInAddonChart(addon) !== undefined &&
        resolvedChartOf(approved.resolved, addon).revision !== ADDON_REVISION,
    )
    .map(({ name }) => name)
    .filter(
      (addon) =>
        reports.some((files) => files[addon]?.changed === false) &&
        desiredManifests(approved).some(
          (file) =>
            file.addon === addon && reports.every((files) => files[file.name]?.sha256 !== file.sha256),
        ),
    )
