/**
 * Parses the release tag from `k3s --version` output (`k3s version v1.36.2+k3s1 (af977adf)`), or returns
 * null. k3s prints its own file name, so a staged binary reports `k3s-incoming` or `k3s-next`.
 */
export const parseK3sVersionOutput = (output: string): string | null =>
  /^k3s(?:-incoming|-next)? version (v\d\S*)(?: \([0-9a-f]+\))?\r?$/m.exec(output)?.[1] ?? null
