/** The machine behind a Node. `root` is the folder that acts as its `/`. */
export type Machine = { readonly root: string; isOn: boolean }

/** Machines by their Nodes' names. */
export type Machines = ReadonlyMap<string, Machine>
