/** The port of the Kubernetes API and of k3s's supervisor. A spec can't change it. */
export const API_PORT = 6443

export const LOCAL_API_URL = `https://127.0.0.1:${API_PORT}` as const
