import type { ClusterApi } from './cluster-api.ts'

/** The file in which the built-in cert-manager add-on has its issuers. */
export const ISSUERS_MANIFEST = 'cert-manager-issuers'

const ISSUERS = ['letsencrypt-staging', 'letsencrypt']

/** Returns why an issuer has no account at Let's Encrypt, or null if both have one. */
export const issuersNotReadyReason = async (api: ClusterApi): Promise<string | null> => {
  const late = (await api.rows('/apis/cert-manager.io/v1/clusterissuers?includeObject=None')).find(
    (issuer) => ISSUERS.includes(issuer('Name')) && issuer('Ready') !== 'True',
  )
  return late === undefined
    ? null
    : `ClusterIssuer ${late('Name')}: ${late('Status') || "cert-manager hasn't registered it yet"}`
}
