import { createHostFirewall, type FirewallReader, type FirewallWriter } from './firewall.ts'
import type { BaseHostReader, BaseHostWriter } from './subsystems.ts'

/** Read-only access to a host. A step can't change anything through it. */
export type HostReader = BaseHostReader & { readonly firewall: FirewallReader }

export type HostWriter = BaseHostWriter & { readonly firewall: FirewallWriter }

/**
 * Builds a host object from its subsystems (files, units and so on) and adds the firewall. The firewall works
 * through those subsystems, so `interceptMutations` sees its changes too.
 */
export const createHostFromSubsystems = (subsystems: BaseHostWriter): HostWriter => ({
  ...subsystems,
  firewall: createHostFirewall(subsystems),
})
