import type { World } from './world.ts'

/** Returns a host's display name, or its id if the host has been removed. */
export const nameOf = (world: World, id: string): string => world.hosts.get(id as never)?.name ?? id
