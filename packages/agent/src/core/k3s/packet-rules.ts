/** An extended regular expression that matches k3s's rules and chains in iptables-save output. */
export const OWN_RULE = 'KUBE-|CNI-|[Ff][Ll][Aa][Nn][Nn][Ee][Ll]'
const IS_OWN = new RegExp(OWN_RULE)

/** The nftables tables owned by k3s components: kube-proxy, flannel and the CNI host port plugin. */
export const NFT_TABLES = [
  'ip kube-proxy',
  'ip6 kube-proxy',
  'ip flannel-ipv4',
  'ip6 flannel-ipv6',
  'ip cni_hostport',
  'ip6 cni_hostport',
] as const

/** The iptables commands to try: the host's default first, then the nft and legacy variants. */
export const FRONT_ENDS = [
  'iptables',
  'ip6tables',
  'iptables-nft',
  'ip6tables-nft',
  'iptables-legacy',
  'ip6tables-legacy',
] as const

/** Returns true if iptables-save output contains k3s rules or chains. */
export const hasOwnRules = (saved: string): boolean =>
  saved.split('\n').some((line) => IS_OWN.test(line) && !line.startsWith('#'))

/** Removes k3s's rules and chains from iptables-save output. */
export const withoutOwnRules = (saved: string): string =>
  saved
    .split('\n')
    .filter((line) => line.startsWith('#') || !IS_OWN.test(line))
    .join('\n')

/** The nftables tables that iptables creates on demand when k3s uses it. */
export const IPTABLES_TABLES = ['filter', 'nat', 'mangle'] as const

/**
 * Matches the lines of an nft table listing that have no effect, such as empty chains with an accept policy.
 */
export const IDLE_LINE = String.raw`^[[:space:]]*(#.*|\}|(table|chain) .*\{|type .* policy accept;)?$`
const IS_IDLE = new RegExp(IDLE_LINE.replace('[[:space:]]', String.raw`\s`))

/** Returns true if an nft table listing has no effect on traffic. */
export const doesNothing = (listed: string): boolean =>
  listed !== '' && listed.split('\n').every((line) => IS_IDLE.test(line))
