/**
 * The distribution firewalls that Drover can coexist with. Drover opens the same ports in them as in its own
 * rules.
 */
export const FRONT_END_NAMES = ['ufw', 'firewalld'] as const
export type FrontEndName = (typeof FRONT_END_NAMES)[number]
