/** Formats a host for a URL, with brackets around an IPv6 address. */
export const urlHost = (host: string): string => (host.includes(':') ? `[${host}]` : host)

/** Returns the URL of the Kubernetes API on a host. k3s serves it on port 6443. */
export const apiUrl = (host: string): string => `https://${urlHost(host)}:6443`
