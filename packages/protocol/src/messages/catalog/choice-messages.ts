/**
 * Messages that explain a host's role and address. Only the CLI uses them, so the web page doesn't include
 * them.
 */
export const ROLE_AND_ADDRESS_MESSAGES = {
  'role.pinned': '{host} has the role {role}: the spec names it',
  'role.selected': '{host} has the role {role}, chosen by selector: {selector}',
  'role.graded': '{host} was chosen as a server: {grade}',
  'role.runner-up': "{host} wasn't chosen as a server: {grade}",
  'address.spec': '{host} uses {ip} on {iface}, as network.node in the spec says ({network})',
  'address.default': '{host} uses {ip} on {iface}, which has the default route ({evidence})',
  'address.source': '{host} uses {ip} on {iface}, from which it reaches the others ({evidence})',
  'chosen.pinned': 'named in spec',
  'chosen.selected': '{selector}',
  'chosen.graded': 'by hardware',
  'unfit.family': "it isn't IPv{family}",
  'unfit.passing': 'the kernel marks it as {how}',
  'unfit.floating': 'the host never sends from it, as with an address that floats between hosts',
  'unfit.route': "its interface doesn't have the default route, and the spec names no network",
  'unfit.network': 'the spec names {network}',
  'unfit.second':
    'it would also work, but Drover prefers a static address, then the lowest one, and a host keeps its current one',
  'address.found': 'its Node had this address when Drover adopted it',
  'address.moved': '{host} uses {ip} on {iface}, since it no longer has {had}',
} as const
