/**
 * The distribution firewalls that Drover can coexist with. Drover opens the same ports in them as in its own
 * rules.
 */
export const DISTRO_FIREWALLS = ['ufw', 'firewalld'] as const
export type DistroFirewall = (typeof DISTRO_FIREWALLS)[number]

/**
 * The fact `inCharge` of a host whose only other firewall is iptables rules that are loaded at boot, in which
 * the Drover agent can open ports. It isn't a value of `frontEnd`, because released coordinators would reject
 * that. So this text is part of the wire format.
 */
export const SAVED_IPTABLES = 'iptables: the rules that are loaded at boot reject other traffic'
