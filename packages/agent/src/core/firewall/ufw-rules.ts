import type { FirewallAllowance } from './allowances.ts'

const COMMENT = 'drover'
/** The rule comment "drover" in hex, which is how ufw stores it. */
const STORED_COMMENT = 'comment=64726f766572'
/** A ufw rule takes at most 15 ports, and a range counts as two. */
const PORTS_PER_RULE = 7

const anyAddressCidrFor = (like: string): string => (like.includes(':') ? '::/0' : '0.0.0.0/0')

/**
 * Returns the ufw rules that allow the given traffic, in the format of ufw's rules file: action, protocol,
 * ports, destination, source port, source, direction.
 */
export const ufwRulesOf = (allowance: FirewallAllowance): readonly string[] => {
  const { from } = allowance
  const all = `any any ${anyAddressCidrFor(from)} any ${from} in`
  if (allowance.kind === 'pods')
    return [
      `allow ${all}`,
      `route:allow ${all}`,
      `route:allow any any ${from} any ${anyAddressCidrFor(from)} in`,
    ]
  // Allow all traffic from the peer, because ufw can't match IP-in-IP, nor VRRP before version 0.36.2.
  if (allowance.kind === 'protocol') return [`allow ${all}`]
  const ports = allowance.ports.map((one) => String(one).replace('-', ':'))
  return ports
    .flatMap((_, at) => (at % PORTS_PER_RULE === 0 ? [ports.slice(at, at + PORTS_PER_RULE).join(',')] : []))
    .map((some) => `allow ${allowance.kind} ${some} ${anyAddressCidrFor(from)} any ${from} in`)
}

/** Returns the `ufw` arguments that add or delete a rule. */
export const ufwArguments = (action: 'add' | 'delete', rule: string): readonly string[] => {
  const [, proto, ports, to, , from] = rule.split(' ')
  return [
    ...(rule.startsWith('route:') ? ['route'] : []),
    ...(action === 'delete' ? ['delete'] : []),
    'allow',
    ...(proto === 'any' ? [] : ['proto', proto]),
    'from',
    from,
    'to',
    to,
    ...(ports === 'any' ? [] : ['port', ports]),
    ...(action === 'add' ? ['comment', COMMENT] : []),
  ].map(String)
}

/**
 * Parses ufw's user.rules or user6.rules into Drover's rules (`ours`) and the administrator's (`taken`).
 * Every action is rewritten to `allow`, so that Drover can spot a rule that it must not add: ufw would
 * replace the administrator's matching rule.
 */
export const parseUfwRules = (
  text: string,
): { readonly ours: readonly string[]; readonly taken: readonly string[] } => {
  const all = [...text.matchAll(/^### tuple ### (route:)?\S+ (.+?)(?: (comment=\S*))?$/gm)].map(
    ([, route = '', rest = '', comment]) => ({
      rule: `${route}allow ${rest}`,
      isOurs: comment === STORED_COMMENT,
    }),
  )
  return {
    ours: all.filter(({ isOurs }) => isOurs).map(({ rule }) => rule),
    taken: all.filter(({ isOurs }) => !isOurs).map(({ rule }) => rule),
  }
}
