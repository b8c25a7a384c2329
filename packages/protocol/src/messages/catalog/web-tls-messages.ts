/** Messages about the operator's certificate for browsers. */
export const WEB_TLS_MESSAGES = {
  'finding.web-certificate-unusable':
    "the coordinator can't use the certificate for browsers: {reason}; {fix}",
  'finding.web-certificate-ends': 'the certificate for {url} expires on {date}',
} as const

export const WEB_TLS_FIXES = {
  'finding.web-certificate-unusable':
    'after the fix, the coordinator loads it within seconds; to check the files, run sudo drover-coordinator web-tls',
  'finding.web-certificate-ends':
    'renew it in the same files, which the coordinator reloads; to see which file it is, run sudo drover-coordinator web-tls',
} as const
