import * as z from 'zod'

/**
 * The key of both a Node label and an annotation. The label marks a Node that has Drover-managed labels or
 * taints. The annotation lists them as a JSON array, so that Drover never removes any others.
 */
export const MANAGED_LABELS_KEY = 'drover/given'

/**
 * A Node label (`key=value`) or taint (`key=value:Effect`) in k3s and kubectl syntax. Labels never contain a
 * colon.
 */
const LabelOrTaintSchema = z
  .string()
  .max(400)
  .regex(/^[A-Za-z0-9][A-Za-z0-9./_-]*=[A-Za-z0-9._-]*(?::(?:NoSchedule|PreferNoSchedule|NoExecute))?$/)

/** The maximum number of labels and taints per Node. It keeps the servers' reports about Nodes small. */
export const MAX_LABELS_AND_TAINTS = 64

/** The labels and taints of one Node, in order. */
export const LabelsAndTaintsSchema = z.array(LabelOrTaintSchema).max(MAX_LABELS_AND_TAINTS)

/** Those that a Node keeps in a change of role. Hardware discovery can add hundreds. */
export const KeptLabelsSchema = z.array(LabelOrTaintSchema).max(1000)

/** A parsed label or taint. `effect` is null for a label. */
type LabelOrTaint = { readonly key: string; readonly value: string; readonly effect: string | null }

export const parseLabelOrTaint = (text: string): LabelOrTaint => {
  const [, key = '', value = '', effect = null] = /^([^=]*)=([^:]*)(?::(.*))?$/.exec(text) ?? []
  return { key, value, effect }
}

/** Marks a Node that Drover cordoned for an upgrade, so that Drover knows to uncordon it later. */
export const DRAINED_LABEL = 'drover/drained'

/** The Jobs with which k3s runs Helm have this label, and so do their pods. */
export const CHART_LABEL = 'helmcharts.helm.cattle.io/chart'
