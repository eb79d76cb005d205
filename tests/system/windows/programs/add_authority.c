/* Makes Windows trust a certificate authority: add_authority FILE.der */
#include <windows.h>

#include <stdio.h>
#include <wincrypt.h>

int main(int argc, char **argv)
{
    static BYTE der[8192];
    FILE *file = argc > 1 ? fopen(argv[1], "rb") : NULL;
    HCERTSTORE store =
        CertOpenStore(CERT_STORE_PROV_SYSTEM_W, 0, 0, CERT_SYSTEM_STORE_LOCAL_MACHINE, L"Root");

    if (file == NULL)
        return 2;
    DWORD len = (DWORD)fread(der, 1, sizeof der, file);
    fclose(file);
    BOOL is_added = CertAddEncodedCertificateToStore(store, X509_ASN_ENCODING, der, len,
                                                     CERT_STORE_ADD_ALWAYS, NULL);
    return !(CertCloseStore(store, 0) && is_added);
}
