import { createHostFirewall, type FirewallReader, type FirewallWriter } from './firewall.ts'
import type { BaseHostReader, BaseHostWriter } from './subsystems.ts'

/** Read-only access to a host. A step can't change anything through it. */
export type HostReader = BaseHostReader & { readonly firewall: FirewallReader }

/** Read and write access to a host. */
export type HostWriter = BaseHostWriter & { readonly firewall: FirewallWriter }

/**
 * Builds a host object from its subsystems (files, units and so on). The firewall makes its changes through
 * them, so that code that intercepts changes sees each one.
 */
export const createHostFromSubsystems = (subsystems: BaseHostWriter): HostWriter => ({
  ...subsystems,
  firewall: createHostFirewall(subsystems),
})
