/**
 * Firewalls of distributions that Drover's rules can stand beside: it opens in them what its own rules let
 * in.
 */
export const FRONT_END_NAMES = ['ufw', 'firewalld'] as const
/** See {@link FRONT_END_NAMES}. */
export type FrontEndName = (typeof FRONT_END_NAMES)[number]
