// Bounds a user's stored kubeconfigs, which a viewer could otherwise grow without limit.
import { shellQuote } from '@drover/protocol'
import type { PersonalKubeconfig } from '@drover/protocol/kubeconfig'

const MAX_ACTIVE = 200
/**
 * A revoked kubeconfig's record stays until it expires, because a restore can bring its binding back. This
 * leaves room for two new everyday kubeconfigs on each day of a year.
 */
const MAX_STORED = 1000

/** Returns why a user with these kubeconfigs can't have another, or null. */
export const kubeconfigLimitRefusalOf = (
  own: readonly Pick<PersonalKubeconfig, 'state' | 'expiresAt'>[],
  { user, cluster }: Pick<PersonalKubeconfig, 'user' | 'cluster'>,
): string | null => {
  if (own.length >= MAX_STORED) {
    const firstExpiry = new Date(Math.min(...own.map(({ expiresAt }) => expiresAt)))
    return `${user} has ${String(MAX_STORED)} kubeconfigs of ${cluster}, including revoked ones: wait until ${firstExpiry.toISOString().slice(0, 16).replace('T', ' ')} UTC, when the first expires`
  }
  return own.filter(({ state }) => state === 'active').length >= MAX_ACTIVE
    ? `${user} has ${String(MAX_ACTIVE)} kubeconfigs of ${cluster}: wait until one expires, or revoke all of them with drover kubeconfig ${cluster} --revoke ${shellQuote(user)}`
    : null
}
