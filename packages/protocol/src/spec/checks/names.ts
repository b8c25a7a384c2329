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

/** Returns why a string isn't an address or hostname that other machines can use, or null if it is. */
const endpointError = (text: string): string | null => {
  if (parseAddress(text) !== null) return unroutableReason(text)
  if (/^[^:]+:\d+$/.test(text)) return 'must not have a port: the API is always on 6443'
  if (/^[\d.]+$/.test(text)) return "isn't an address"
  if (/^(?:.*\.)?localhost$/i.test(text)) return 'means a different machine on every machine'
  return HOST_NAME.test(text) ? null : 'must be a hostname or an address'
}

/** True for a name or address that `tlsSans` accepts. */
export const isUsableSan = (name: string): boolean => endpointError(name.replace(/^\*\./, '')) === null

const check = (path: SpecPath, text: string): readonly SpecIssue[] => {
  const reason = endpointError(text)
  return reason === null ? [] : [{ path, value: text, reason }]
}

/**
 * Checks that the API endpoint and the certificate's SANs are usable from other machines. A SAN may start
 * with `*.`.
 */
export const checkApiEndpointAndSans = ({ apiEndpoint, tlsSans }: ClusterSpec): readonly SpecIssue[] => [
  ...(apiEndpoint === undefined ? [] : check(['apiEndpoint'], apiEndpoint)),
  ...tlsSans.flatMap((name, index) => check(['tlsSans', index], name.replace(/^\*\./, ''))),
]
