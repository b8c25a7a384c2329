import { CNI_NFT_TABLES, CNI_RULE_PATTERN } from './leftovers.ts'

/**
 * An extended regular expression that matches the rules and chains of k3s and its CNI in iptables-save
 * output.
 */
export const K3S_RULE_PATTERN = `KUBE-|CNI-|[Ff][Ll][Aa][Nn][Nn][Ee][Ll]|${CNI_RULE_PATTERN}`
const K3S_RULE_REGEX = new RegExp(K3S_RULE_PATTERN)

/** The nftables tables owned by k3s components: kube-proxy, the CNI and its host port plugin. */
export const K3S_NFT_TABLES = [
  'ip kube-proxy',
  'ip6 kube-proxy',
  'ip flannel-ipv4',
  'ip6 flannel-ipv6',
  'ip cni_hostport',
  'ip6 cni_hostport',
  ...CNI_NFT_TABLES,
] as const

/** The iptables commands to try: the host's default first, then the nft and legacy variants. */
export const IPTABLES_COMMANDS = [
  'iptables',
  'ip6tables',
  'iptables-nft',
  'ip6tables-nft',
  'iptables-legacy',
  'ip6tables-legacy',
] as const

/** Returns true if iptables-save output contains k3s rules or chains. */
export const hasK3sRules = (saved: string): boolean =>
  saved.split('\n').some((line) => K3S_RULE_REGEX.test(line) && !line.startsWith('#'))

/** Removes k3s's rules and chains from iptables-save output. */
export const withoutK3sRules = (saved: string): string =>
  saved
    .split('\n')
    .filter((line) => line.startsWith('#') || !K3S_RULE_REGEX.test(line))
    .join('\n')

/** The nftables tables that iptables creates on demand when k3s uses it. */
export const IPTABLES_TABLES = ['filter', 'nat', 'mangle', 'raw'] as const

/** Matches the lines of an nft table listing that have no effect, such as empty chains with an accept policy. */
export const NOOP_NFT_LINE_PATTERN = String.raw`^[[:space:]]*(#.*|\}|(table|chain) .*\{|type .* policy accept;)?$`
const NOOP_NFT_LINE_REGEX = new RegExp(NOOP_NFT_LINE_PATTERN.replace('[[:space:]]', String.raw`\s`))

/** Returns true if an nft table listing has no effect on traffic. */
export const isNoopNftTable = (listed: string): boolean =>
  listed !== '' && listed.split('\n').every((line) => NOOP_NFT_LINE_REGEX.test(line))
