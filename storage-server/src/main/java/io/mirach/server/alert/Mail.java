package io.mirach.server.alert;

import io.mirach.model.alert.MailSettings;
import io.mirach.model.alert.MailSettings.Tls;
import io.mirach.server.alert.Courier.Outcome;
import jakarta.mail.AuthenticationFailedException;
import jakarta.mail.Message;
import jakarta.mail.MessagingException;
import jakarta.mail.SendFailedException;
import jakarta.mail.Session;
import jakarta.mail.URLName;
import jakarta.mail.internet.InternetAddress;
import jakarta.mail.internet.MimeMessage;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Date;
import java.util.Objects;
import java.util.Properties;
import org.eclipse.angus.mail.smtp.SMTPTransport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends one message by SMTP, with Angus Mail. */
final class Mail {
    private static final Logger LOG = LoggerFactory.getLogger(Mail.class);

    private Mail() {}

    static Outcome send(Dialer dialer, MailSettings mail, AlertMessage message)
            throws IOException, MessagingException {
        Socket socket = dialer.connect(mail.host(), mail.port(), mail.tls() == Tls.NONE);
        Session session = session(dialer, mail, socket.getLocalAddress());
        MimeMessage mime = compose(session, mail, message);
        SMTPTransport transport =
                new SMTPTransport(
                        session,
                        new URLName(
                                "smtp",
                                mail.host(),
                                mail.port(),
                                null,
                                mail.user().orElse(null),
                                mail.password().orElse(null)));
        try {
            transport.connect(
                    mail.tls() == Tls.IMPLICIT ? dialer.secure(socket, mail.host()) : socket);
            transport.sendMessage(mime, mime.getAllRecipients());
            return Outcome.DONE;
        } catch (AuthenticationFailedException e) {
            return Outcome.failed("the mail server refused the user or the password");
        } catch (SendFailedException e) {
            return refused(e, mail);
        } catch (MessagingException e) {
            if (e.getCause() != null) {
                throw e;
            }
            // The exception would quote the greeting of whatever listens there.
            return Outcome.failed(
                    mail.tls() == Tls.STARTTLS
                            ? "the server does not offer SMTP with STARTTLS"
                            : "the server does not offer SMTP");
        } finally {
            quit(transport);
        }
    }

    private static Session session(Dialer dialer, MailSettings mail, InetAddress own)
            throws IOException {
        Properties settings = new Properties();
        // The library would look this machine's name up, which takes long while DNS is down.
        String literal = own.getHostAddress().replaceFirst("%.*", "");
        settings.put(
                "mail.smtp.localhost",
                "[" + (own instanceof Inet6Address ? "IPv6:" : "") + literal + "]");
        // One mailbox that is gone must not silence the others.
        settings.put("mail.smtp.sendpartial", "true");
        settings.put("mail.smtp.quitwait", "false");
        if (mail.tls() == Tls.STARTTLS) {
            settings.put("mail.smtp.starttls.required", "true");
            settings.put("mail.smtp.ssl.checkserveridentity", "true");
            settings.put("mail.smtp.ssl.socketFactory", dialer.tls());
        }
        return Session.getInstance(settings);
    }

    @SuppressWarnings("JavaUtilDate") // The library's type.
    private static MimeMessage compose(Session session, MailSettings mail, AlertMessage message)
            throws MessagingException {
        MimeMessage mime =
                new MimeMessage(session) {
                    @Override
                    protected void updateMessageID() throws MessagingException {
                        setHeader(
                                "Message-ID",
                                "<%s@%s.mirach.invalid>"
                                        .formatted(message.id(), message.cluster()));
                    }
                };
        mime.setFrom(new InternetAddress(mail.from()));
        for (String recipient : mail.to()) {
            mime.addRecipient(Message.RecipientType.TO, new InternetAddress(recipient));
        }
        mime.setSentDate(new Date(message.timeMs()));
        mime.setSubject(message.title());
        // RFC 3834: no out-of-office replies.
        mime.setHeader("Auto-Submitted", "auto-generated");
        mime.setText(message.text(), "UTF-8");
        return mime;
    }

    /** The server's reply says what to fix, such as "relay access denied". */
    private static Outcome refused(SendFailedException e, MailSettings mail) {
        boolean some = e.getValidSentAddresses() != null && e.getValidSentAddresses().length > 0;
        String reply =
                String.valueOf(Objects.requireNonNullElse(e.getNextException(), e).getMessage())
                        .strip();
        return new Outcome(
                some,
                "the mail server refused "
                        + (some ? "a recipient: " : "the message: ")
                        + AlertMessage.safe(
                                mail.password()
                                        .map(secret -> reply.replace(secret, "(secret)"))
                                        .orElse(reply)));
    }

    private static void quit(SMTPTransport transport) {
        try {
            transport.close();
        } catch (MessagingException e) {
            LOG.debug("the mail server did not take QUIT", e);
        }
    }
}
