/**
 * The distribution firewalls that Drover can coexist with. Drover opens the same ports in them as in its own
 * rules.
 */
export const DISTRO_FIREWALLS = ['ufw', 'firewalld'] as const
export type DistroFirewall = (typeof DISTRO_FIREWALLS)[number]
