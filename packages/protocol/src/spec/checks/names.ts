import { cidrStringsOverlap, parseAddress } from '../../net/cidr.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { SpecPath, SpecIssue } from '../errors/spec-error.ts'

const UNROUTABLE_RANGES: readonly string[] = [
  '127.0.0.0/8',
  '0.0.0.0/8',
  '169.254.0.0/16',
  '224.0.0.0/3',
  '::/127',
  'fe80::/10',
  'ff00::/8',
  '::ffff:0:0/96',
]
const HOST_NAME =
  /^(?=.{1,253}$)[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?(?:\.[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)*$/i

/** Returns why other machines can't use an address, or null if they can. */
export const unroutableReason = (ip: string): string | null =>
  UNROUTABLE_RANGES.some((range) => cidrStringsOverlap(range, `${ip}/${ip.includes(':') ? '128' : '32'}`))
    ? "can't be reached from other machines"
    : null

const nameError = (text: string): string | null => {
  if (parseAddress(text) !== null) return null
  if (/^[^:]+:\d+$/.test(text)) return 'must not have a port: the API is always on 6443'
  if (/^[\d.]+$/.test(text)) return "isn't an address"
  return HOST_NAME.test(text) ? null : 'must be a hostname or an address'
}

/** Returns why a string isn't an address or hostname that other machines can use, or null if it is. */
const endpointError = (text: string): string | null => {
  if (parseAddress(text) !== null) return unroutableReason(text)
  return /^(?:.*\.)?localhost$/i.test(text) ? 'means a different machine on every machine' : nameError(text)
}

/** A SAN may be local, for clients that come through a tunnel, and may start with `*.`. */
const sanError = (name: string): string | null => nameError(name.replace(/^\*\./, ''))

const issuesOf = (path: SpecPath, value: string, reason: string | null): readonly SpecIssue[] =>
  reason === null ? [] : [{ path, value, reason }]

/** Checks that other machines can use the API endpoint, and that the certificate's SANs are well-formed. */
export const checkApiEndpointAndSans = ({ apiEndpoint, tlsSans }: ClusterSpec): readonly SpecIssue[] => [
  ...(apiEndpoint === undefined ? [] : issuesOf(['apiEndpoint'], apiEndpoint, endpointError(apiEndpoint))),
  ...tlsSans.flatMap((name, index) => issuesOf(['tlsSans', index], name, sanError(name))),
]
