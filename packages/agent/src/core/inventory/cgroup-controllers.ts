/** Parses the root `cgroup.controllers` file of cgroup v2, which lists the controllers on one line. */
export const parseCgroupV2Controllers = (text: string): string[] =>
  text.split(/\s+/).filter((name) => name !== '')

/**
 * Parses the enabled cgroup v1 controllers from /proc/cgroups. The columns are name, hierarchy, count and
 * enabled.
 */
export const parseCgroupV1Controllers = (text: string): string[] =>
  text.split('\n').flatMap((line) => {
    const [name = '', , , enabled] = line.split(/\s+/)
    return !name.startsWith('#') && enabled === '1' ? [name] : []
  })
