import { firewallOf, type FirewallReader, type FirewallWriter } from './firewall.ts'
import type { PartsReader, PartsWriter } from './parts.ts'

/** Read-only access to a host. A step can't change anything through it. */
export type HostReader = PartsReader & { readonly firewall: FirewallReader }

/** Read and write access to a host. */
export type HostWriter = PartsWriter & { readonly firewall: FirewallWriter }

/**
 * Builds a host from its subsystems. The firewall is layered on them, so that a mutation hook sees each
 * individual change that it makes.
 */
export const hostFrom = (parts: PartsWriter): HostWriter => ({ ...parts, firewall: firewallOf(parts) })
