import type {
  AddonSpec,
  ClusterSpec,
  ManifestReadinessChecks,
  ResolvedChart,
  ResolvedConfig,
} from '@drover/protocol'

/**
 * One file of an add-on. A file that depends on another is named `<other>-<suffix>`, except that `-crds` and
 * `-login` files come first. `isEarly` files are written before k3s first starts.
 */
export type AddonFile = {
  readonly name: string
  readonly body: string
  readonly watch: ManifestReadinessChecks
  readonly isEarly?: true
  /** The SHA-256 of a chart in the coordinator's cache, which servers need along with this file. */
  readonly chart?: string | undefined
}

/** The approved spec and resolved config that an add-on is rendered from. */
export type ApprovedConfig = { readonly spec: ClusterSpec; readonly resolved: ResolvedConfig }

/** An add-on of the spec, with the approved choices for its chart. */
export type ChartAddon = AddonSpec & { readonly resolved: ResolvedChart }

/** Renders an add-on's files, in the order they are applied. */
export type AddonRenderer = (addon: ChartAddon, approved: ApprovedConfig) => readonly AddonFile[]
