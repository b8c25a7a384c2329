import { compareK3sVersions } from '../../k3s/version.ts'
import { createMessage } from '../../messages/format-message.ts'
import type { Finding } from '../../plan.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import { isNewerThanKnown, NEWEST_KNOWN_K3S_MINOR } from '../options/options.ts'
import { optionWarningsOf } from './option-warnings.ts'

/**
 * The first k3s release that puts wildcard names such as `*.example.com` into its certificate (with
 * dynamiclistener 0.9.0).
 */
const WILDCARDS_FROM = 'v1.36.3+k3s1'

/** Returns warnings about a valid spec that the operator should see before approving it. */
export const specWarningsOf = (spec: ClusterSpec): readonly Finding[] => {
  const [{ version }, { tlsSans }] = [spec.k3s, spec]
  const wildcards =
    compareK3sVersions(version, WILDCARDS_FROM) < 0 ? tlsSans.filter((name) => name.startsWith('*')) : []
  return [
    ...(isNewerThanKnown(version)
      ? [createMessage('spec.version-newer', { version, known: NEWEST_KNOWN_K3S_MINOR })]
      : []),
    ...(wildcards.length > 0
      ? [createMessage('spec.wildcard', { version, names: wildcards.join(', '), from: WILDCARDS_FROM })]
      : []),
    ...optionWarningsOf(spec),
  ].map((message) => ({ level: 'asks', said: message, on: [] }))
}
