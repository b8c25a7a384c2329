// What a placeholder's position in a YAML document says about the type of its value.
import type { StringPlace } from '../text/map-yaml-strings.ts'

/** Kubernetes takes only strings under these keys, which charts pass on under names such as `podLabels`. */
const TEXT_KEY =
  /^(?:data|stringData|env|args|command|labels|annotations)$|(?:Labels|Annotations|Env|EnvVars|Args|[sS]elector)$/

/** A list under `values` is that of a label selector or an affinity. */
export const takesOnlyText = ({ keys }: StringPlace): boolean =>
  keys.at(-1) === 'values' || keys.slice(-2).some((key) => TEXT_KEY.test(key))

/** True within an add-on's values, and those of a HelmChart or HelmChartConfig in a manifest. */
export const isHelmValue = ({ keys }: StringPlace): boolean =>
  keys.slice(0, -1).some((key) => key === 'values' || key === 'valuesContent')
