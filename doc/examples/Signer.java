import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.AuthProvider;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.ProviderException;
import java.security.Security;
import java.security.Signature;
import java.util.HexFormat;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.login.FailedLoginException;
import javax.security.auth.login.LoginException;

/**
 * Signs each line of standard input with a P-256 key, through SunPKCS11.
 *
 * <pre>java Signer.java JAVA.CFG ALIAS PIN-FILE POOL-SIZE</pre>
 *
 * SunPKCS11 has its own pool, which opens a session for each concurrent signature. This class
 * limits their number, and is safe for concurrent use. The module handles the failure of a node.
 */
public final class Signer implements AutoCloseable {
    private final AuthProvider provider;
    private final PrivateKey key;
    private final Path pinFile;
    private final int size;
    private final Semaphore sessions;
    private String refusedPin;
    private volatile boolean closed;

    public Signer(String config, String alias, Path pinFile, int size)
            throws GeneralSecurityException, IOException {
        this.pinFile = pinFile;
        this.size = size;
        sessions = new Semaphore(size, true);
        provider = (AuthProvider) Security.getProvider("SunPKCS11").configure(config);
        logIn();
        KeyStore keys = KeyStore.getInstance("PKCS11", provider);
        keys.load(null, null);
        if (!(keys.getKey(alias, null) instanceof PrivateKey found)) {
            throw new KeyException("expected one private key " + alias + " with a certificate");
        }
        key = found;
    }

    /** Tries a wrong PIN only once, because repeated attempts would lock the client out. */
    private synchronized void logIn() throws LoginException, IOException {
        // SunPKCS11 passes each character of a PIN as one byte.
        String pin = Files.readString(pinFile, ISO_8859_1).replaceFirst("[\r\n]+\\z", "");
        if (!pin.equals(refusedPin)) {
            try {
                // The provider does nothing if another thread has logged in meanwhile.
                provider.login(null,
                        asked -> ((PasswordCallback) asked[0]).setPassword(pin.toCharArray()));
                return;
            } catch (FailedLoginException wrongPin) {
                refusedPin = pin;
            }
        }
        throw new FailedLoginException("the PIN is wrong; correct " + pinFile);
    }

    /** Waits for an idle session, and returns r and s of an ECDSA signature with SHA-256. */
    public byte[] sign(byte[] message) throws GeneralSecurityException, IOException {
        sessions.acquireUninterruptibly();
        try {
            if (closed) {
                throw new IllegalStateException("the signer is closed");
            }
            return signOnce(message);
        } catch (ProviderException error) {
            // The JDK does not export the class that has the error's code.
            if (!describe(error).contains("CKR_USER_NOT_LOGGED_IN")) {
                throw error;
            }
            logIn();
            return signOnce(message);
        } finally {
            sessions.release();
        }
    }

    private byte[] signOnce(byte[] message) throws GeneralSecurityException {
        Signature ecdsa = Signature.getInstance("SHA256withECDSAinP1363Format", provider);
        ecdsa.initSign(key);
        ecdsa.update(message);
        return ecdsa.sign();
    }

    /** Waits for the pending signatures, and logs out. */
    @Override
    public void close() throws LoginException {
        sessions.acquireUninterruptibly(size);
        closed = true;
        sessions.release(size);
        provider.logout();
    }

    private static String describe(Throwable error) {
        return error + (error.getCause() == null ? "" : ": " + describe(error.getCause()));
    }

    private static boolean signLines(Signer signer, int size) throws IOException {
        // ISO 8859-1 leaves all bytes as they are.
        var lines = new BufferedReader(new InputStreamReader(System.in, ISO_8859_1));
        var output = new PrintStream(System.out, true, ISO_8859_1);
        var threads = Executors.newFixedThreadPool(size);
        var room = new Semaphore(2 * size); // The executor's own queue has no limit.
        var failed = new AtomicBoolean();
        try {
            for (String line; (line = lines.readLine()) != null;) {
                String message = line;
                room.acquireUninterruptibly();
                threads.execute(() -> {
                    try {
                        byte[] signature = signer.sign(message.getBytes(ISO_8859_1));
                        output.println(HexFormat.of().formatHex(signature) + " " + message);
                    } catch (GeneralSecurityException | IOException | RuntimeException error) {
                        System.err.println("cannot sign: " + describe(error));
                        failed.set(true);
                    } finally {
                        room.release();
                    }
                });
            }
        } finally {
            room.acquireUninterruptibly(2 * size);
            threads.shutdown();
        }
        return !failed.get() && !output.checkError();
    }

    public static void main(String[] args) {
        if (args.length != 4 || !args[3].matches("[1-9][0-9]{0,4}")) {
            System.err.println("usage: Signer JAVA.CFG ALIAS PIN-FILE POOL-SIZE");
            System.exit(1);
        }
        int size = Integer.parseInt(args[3]);
        boolean ok;
        try (var signer = new Signer(args[0], args[1], Path.of(args[2]), size)) {
            ok = signLines(signer, size);
        } catch (GeneralSecurityException | IOException | RuntimeException error) {
            System.err.println(describe(error));
            ok = false;
        }
        System.exit(ok ? 0 : 1);
    }
}
