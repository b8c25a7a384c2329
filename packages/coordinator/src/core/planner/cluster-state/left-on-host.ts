import type { Member } from './members.ts'

/** True if the host still has anything of this cluster, or a k3s binary that Drover installed. */
export const hasClusterFiles = ({ own }: Member, cluster: string): boolean =>
  own.claim === null || own.claim.cluster === cluster
    ? [own.k3s, own.config, own.claim, own.binary].some((fact) => fact !== null) ||
      Object.keys(own.sysctls.kept).length > 0
    : false

/**
 * True if the host has Drover's firewall rules, confirmed or on trial, or has their files but can't read the
 * rules.
 */
export const hasDroverFirewall = ({ own: { firewall } }: Member): boolean =>
  firewall.active !== null || firewall.staged !== null || firewall.unread?.traces === true
