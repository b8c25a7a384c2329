import { isPublicAddress } from '@drover/protocol/summary'

export const LOCAL_NETWORK_ADVICE =
  'macOS may be keeping Drover off your local network. Allow your terminal or editor in System Settings > Privacy & Security > Local Network.'

/**
 * True if macOS's Local Network permission may apply to a connection. Without it, connecting fails with "no
 * route to host". A name may stand for a local address, and so may a public IPv6 address.
 */
export const needsLocalNetwork = (host: string): boolean =>
  process.platform === 'darwin' && (host.includes(':') || !isPublicAddress(host))

/** True for an error's code or ssh's message that the missing permission can cause. */
export const mayLackLocalNetwork = (host: string, failure: string): boolean =>
  needsLocalNetwork(host) && /EHOSTUNREACH|no route to host/i.test(failure)

/** Puts the advice in front of a remedy, if it applies. */
export const withLocalNetworkAdvice = (applies: boolean, remedy: string): string =>
  applies ? `${LOCAL_NETWORK_ADVICE} Otherwise: ${remedy}` : remedy
