export const sysctlPath = (name: string): string => `/proc/sys/${name.replaceAll('.', '/')}`
